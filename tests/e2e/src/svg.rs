//! The frame, the styles and the shapes that the manual's generated pictures share.

use std::fmt::Write as _;

const HEAD: &str = r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 WIDTH HEIGHT" width="WIDTH" height="HEIGHT" role="img"
  aria-labelledby="title" font-family="system-ui, 'Segoe UI', Helvetica, Arial, sans-serif" font-size="13">
  <title id="title">TITLE</title>
  <style>
    .page { fill: #ffffff; stroke: #d0d7de }
    .box { fill: #f6f8fa; stroke: #d0d7de }
    .grid { stroke: #d0d7de }
    text { fill: #1f2328 }
    .small { font-size: 12px; fill: #57606a }
    .name { font-weight: 600 }
    .number { font-size: 21px; font-weight: 600 }
    .end { text-anchor: end }
    .middle { text-anchor: middle }
    .line { fill: none; stroke-width: 1.8; stroke-linejoin: round }
    .c0 { stroke: #0969da } .c1 { stroke: #bc4c00 } .c2 { stroke: #1a7f37 } .c3 { stroke: #8250df } .c4 { stroke: #bf3989 }
    .bar { fill: #0969da } .floor { fill: #8c959f }
    @media (prefers-color-scheme: dark) {
      .page { fill: #0d1117; stroke: #30363d }
      .box { fill: #161b22; stroke: #30363d }
      .grid { stroke: #30363d }
      text { fill: #e6edf3 }
      .small { fill: #9da7b3 }
      .c0 { stroke: #58a6ff } .c1 { stroke: #f0883e } .c2 { stroke: #3fb950 } .c3 { stroke: #bc8cff } .c4 { stroke: #f778ba }
    }
  </style>
"#;

/// Begins a picture, which follows the reader's light or dark theme. The caller appends `</svg>`.
pub(crate) fn page(title: &str, width: f64, height: f64) -> String {
    let mut svg = HEAD
        .replace("WIDTH", &width.to_string())
        .replace("HEIGHT", &height.to_string())
        .replace("TITLE", &escaped(title));
    rectangle(&mut svg, "page", [0.5, 0.5, width - 1.0, height - 1.0]);
    svg
}

pub(crate) fn rectangle(svg: &mut String, class: &str, [x, y, width, height]: [f64; 4]) {
    _ = writeln!(
        svg,
        r#"  <rect class="{class}" x="{x}" y="{y}" width="{width:.1}" height="{height}" rx="6"/>"#
    );
}

pub(crate) fn text(svg: &mut String, class: &str, x: f64, y: f64, words: &str) {
    let words = escaped(words);
    _ = writeln!(svg, r#"  <text class="{class}" x="{x:.1}" y="{y:.1}">{words}</text>"#);
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}
