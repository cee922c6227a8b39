//! Formats a number of bytes for display.

/// The units and the precision of a formatted size.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Style {
    /// Powers of 1000, with one decimal: `999 B`, `4.2 MB`.
    Decimal,
    /// Powers of 1024, with one decimal below 10: `1023 B`, `4.0 MiB`, `20 MiB`.
    Binary,
    /// A Kubernetes quantity with one decimal: `0.5Ki`, `4.0Mi`.
    Quantity,
}

/// Formats `bytes` in the largest unit that fits.
#[must_use]
pub fn format(bytes: u64, style: Style) -> String {
    // A value of `limit` or more moves to the next unit. Below 1024, that keeps it from being rounded up to 1024.
    let (step, limit, units): (f64, f64, &[&str]) = match style {
        Style::Decimal => (1000.0, 1000.0, &[" B", " kB", " MB", " GB"]),
        Style::Binary => (1024.0, 1023.5, &[" B", " KiB", " MiB", " GiB", " TiB"]),
        Style::Quantity => (1024.0, 1023.95, &["", "Ki", "Mi", "Gi", "Ti"]),
    };
    let (mut power, mut unit) = (0, 1.0);
    while power + 1 < units.len() && (units[power].is_empty() || bytes as f64 / unit >= limit) {
        (power, unit) = (power + 1, unit * step);
    }
    let value = bytes as f64 / unit;
    let decimals = usize::from(power > 0 && (style != Style::Binary || value < 9.95));
    format!("{value:.decimals$}{}", units[power])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_style_has_its_own_units_and_precision() {
        for (bytes, expected) in [
            (0, ["0 B", "0 B", "0.0Ki"]),
            (1000, ["1.0 kB", "1000 B", "1.0Ki"]),
            (20_512, ["20.5 kB", "20 KiB", "20.0Ki"]),
            (1_048_575, ["1.0 MB", "1.0 MiB", "1.0Mi"]),
            (3 << 40, ["3298.5 GB", "3.0 TiB", "3.0Ti"]),
        ] {
            let styles = [Style::Decimal, Style::Binary, Style::Quantity];
            assert_eq!(styles.map(|style| format(bytes, style)), expected);
        }
    }
}
