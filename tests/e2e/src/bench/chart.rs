//! The bar chart of the performance page: each step with Muster, beside the same pods without it.

use crate::svg::{page, rectangle, text};

const WIDTH: f64 = 720.0;
const MARGIN: f64 = 16.0;
/// The left edge of the bars, and the length of the longest.
const LEFT: f64 = 290.0;
const LONGEST: f64 = 370.0;
const BAR: f64 = 13.0;
const ROW: f64 = 38.0;
const LEGEND: f64 = 44.0;

/// The seconds of one step.
pub(super) struct Row {
    pub(super) label: &'static str,
    pub(super) muster: f64,
    /// `None` for a step that a plain StatefulSet cannot take.
    pub(super) floor: Option<f64>,
}

/// Draws the rows as SVG.
pub(super) fn draw(title: &str, rows: &[Row]) -> String {
    let mut svg = page(title, WIDTH, LEGEND + ROW * rows.len() as f64 + MARGIN / 2.0);
    for (class, x, name) in [("bar", LEFT, "Muster"), ("floor", LEFT + 90.0, "A plain StatefulSet")] {
        rectangle(&mut svg, class, [x, MARGIN, BAR, BAR]);
        text(&mut svg, "small", x + BAR + 6.0, MARGIN + BAR - 2.0, name);
    }
    let times = rows.iter().flat_map(|row| row.floor.into_iter().chain([row.muster]));
    let scale = LONGEST / times.fold(f64::EPSILON, f64::max);
    for (index, row) in rows.iter().enumerate() {
        let top = LEGEND + ROW * index as f64;
        text(&mut svg, "end", LEFT - 10.0, top + BAR - 2.0, row.label);
        for (class, y, seconds) in [("bar", top, Some(row.muster)), ("floor", top + BAR + 1.0, row.floor)] {
            let Some(seconds) = seconds else { continue };
            rectangle(&mut svg, class, [LEFT, y, seconds * scale, BAR]);
            let value = format!("{seconds:.1} s");
            text(&mut svg, "small", LEFT + seconds * scale + 6.0, y + BAR - 2.0, &value);
        }
    }
    svg + "</svg>\n"
}
