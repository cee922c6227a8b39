//! A picture of panels: numbers on top, and charts in two columns below.

use std::fmt::Write as _;

use super::scale::{Scale, in_words};
use crate::svg::{page, rectangle, text};

/// The number of line colours, and so the most lines in one chart.
const COLOURS: usize = 5;
const WIDTH: f64 = 960.0;
const MARGIN: f64 = 16.0;
const NUMBERS_HEIGHT: f64 = 64.0;
const CHART_HEIGHT: f64 = 212.0;
/// The place of the lines in a chart: left, top, right and bottom of it.
const INSET: [f64; 4] = [64.0, 34.0, 16.0, 64.0];

/// A panel with lines.
#[derive(Debug, Clone)]
pub(crate) struct Chart {
    /// The title.
    pub(crate) title: String,
    /// Grafana's name for the unit of the numbers.
    pub(crate) unit: String,
    /// Each line's name and its points: seconds since the begin, and a number.
    pub(crate) lines: Vec<(String, Vec<(f64, f64)>)>,
}

/// The picture of these numbers and charts, over this many seconds. A line is broken where it has no point for `gap` seconds.
pub(crate) fn draw(title: &str, numbers: &[(String, String)], charts: &[Chart], seconds: f64, gap: f64) -> String {
    let rows = charts.len().div_ceil(2) as f64;
    let height = MARGIN + NUMBERS_HEIGHT + rows * (CHART_HEIGHT + MARGIN) + MARGIN;
    let mut svg = page(title, WIDTH, height);
    let width = (WIDTH - MARGIN) / numbers.len().max(1) as f64 - MARGIN;
    for (column, (name, number)) in numbers.iter().enumerate() {
        let x = MARGIN + column as f64 * (width + MARGIN);
        rectangle(&mut svg, "box", [x, MARGIN, width, NUMBERS_HEIGHT]);
        text(&mut svg, "small middle", x + width / 2.0, MARGIN + 20.0, name);
        text(&mut svg, "number middle", x + width / 2.0, MARGIN + 48.0, number);
    }
    let width = (WIDTH - 3.0 * MARGIN) / 2.0;
    for (place, chart) in charts.iter().enumerate() {
        let x = MARGIN + (place % 2) as f64 * (width + MARGIN);
        let y = 2.0 * MARGIN + NUMBERS_HEIGHT + (place / 2) as f64 * (CHART_HEIGHT + MARGIN);
        rectangle(&mut svg, "box", [x, y, width, CHART_HEIGHT]);
        text(&mut svg, "name", x + 12.0, y + 20.0, &chart.title);
        let [left, top, right, bottom] = INSET;
        let inside = [x + left, y + top, width - left - right, CHART_HEIGHT - top - bottom];
        chart.draw(&mut svg, inside, seconds, gap);
    }
    svg + "</svg>\n"
}

impl Chart {
    fn draw(&self, svg: &mut String, [x, y, width, height]: [f64; 4], seconds: f64, gap: f64) {
        let highest =
            |(_, points): &(String, Vec<(f64, f64)>)| points.iter().map(|(_, value)| *value).fold(0.0, f64::max);
        let mut lines = self.lines.clone();
        lines.sort_by(|one, other| {
            highest(other)
                .total_cmp(&highest(one))
                .then_with(|| one.0.cmp(&other.0))
        });
        lines.truncate(COLOURS);
        lines.sort_by(|one, other| one.0.cmp(&other.0));
        let scale = Scale::up_to(lines.iter().map(highest).fold(0.0, f64::max), &self.unit);
        for part in [0.0, 0.5, 1.0] {
            let at = y + height * (1.0 - part);
            _ = writeln!(svg, r#"  <path class="grid" d="M{x} {at:.1}h{width}"/>"#);
            text(
                svg,
                "small end",
                x - 8.0,
                at + 4.0,
                &in_words(scale.top * part, &self.unit),
            );
        }
        // Four labels at most, at whole minutes.
        let every = (seconds / 60.0 / 4.0).ceil().max(1.0);
        let mut minute = 0.0;
        while minute * 60.0 <= seconds {
            let at = x + width * minute * 60.0 / seconds;
            text(svg, "small middle", at, y + height + 17.0, &format!("{minute} min"));
            minute += every;
        }
        let mut name_at = (x, y + height + 36.0);
        for (colour, (name, points)) in lines.iter().enumerate() {
            let place = |(at, value): &(f64, f64)| (x + width * at / seconds, y + height * (1.0 - value / scale.top));
            let mut path = String::new();
            let mut last = f64::NEG_INFINITY;
            for point in points {
                let step = if point.0 - last > gap { 'M' } else { 'L' };
                let (at, value) = place(point);
                _ = write!(path, "{step}{at:.1} {value:.1}");
                last = point.0;
            }
            _ = writeln!(svg, r#"  <path class="line c{colour}" d="{path}"/>"#);
            // About as wide as letters are.
            let room = 32.0 + 6.6 * name.chars().count() as f64;
            if name_at.0 + room > x + width + INSET[2] {
                name_at = (x, name_at.1 + 17.0);
            }
            let (left, base) = name_at;
            _ = writeln!(
                svg,
                r#"  <path class="line c{colour}" d="M{left:.1} {:.1}h14"/>"#,
                base - 4.0
            );
            text(svg, "small", left + 18.0, base, name);
            name_at.0 += room;
        }
    }
}
