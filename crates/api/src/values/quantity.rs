//! Quantities as Kubernetes writes them.

/// Splits a quantity into its number and its unit or exponent.
pub(crate) fn split(text: &str) -> (&str, &str) {
    let text = text.trim();
    let unit = text.find(|sign: char| !sign.is_ascii_digit() && !"+-.".contains(sign));
    text.split_at(unit.unwrap_or(text.len()))
}

/// The number that a quantity stands for; `None` if Kubernetes cannot parse it. The API server writes quantities in its
/// own way: `1Gi` for `1024Mi`.
#[must_use]
pub fn quantity(text: &str) -> Option<f64> {
    let (number, unit) = split(text);
    let power = |units: &[&str]| {
        (1..)
            .zip(units)
            .find_map(|(power, known)| (*known == unit).then_some(power))
    };
    let factor = if unit.is_empty() {
        1.0
    } else if let Some(power) = power(&["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"]) {
        1024_f64.powi(power)
    } else if let Some(power) = power(&["k", "M", "G", "T", "P", "E"]) {
        1000_f64.powi(power)
    } else if let Some(power) = power(&["m", "u", "n"]) {
        1000_f64.powi(-power)
    } else {
        10_f64.powi(unit.strip_prefix(['e', 'E'])?.parse().ok()?)
    };
    match number {
        // Kubernetes reads a unit without a number as zero.
        "" if !unit.is_empty() => Some(0.0),
        number => Some(number.parse::<f64>().ok()? * factor),
    }
}

/// The quantity in bytes that the user probably meant by a text such as `8GB`, `8 gi` or `512m`.
pub(crate) fn meant_bytes(text: &str) -> Option<String> {
    let (number, unit) = split(text);
    let unit = unit.trim().to_ascii_uppercase();
    let letter = unit.trim_end_matches('B').trim_end_matches('I');
    let known = ["K", "M", "G", "T"].contains(&letter) && number.parse::<f64>().is_ok_and(|number| number > 0.0);
    known.then(|| format!("{number}{letter}i"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quantity_is_read_as_kubernetes_reads_it() {
        for (text, number) in [
            ("0.5Gi", 536_870_912.0),
            ("129e6", 129e6),
            ("1E3", 1e3),
            ("1E", 1e18),
            ("+.5k", 500.0),
            ("500m", 0.5),
            (" 8 ", 8.0),
            ("Mi", 0.0),
        ] {
            assert_eq!(quantity(text), Some(number), "{text}");
        }
        for text in ["", "1GB", "8gi", "8 Gi", "1K", "1,5Gi", "1.2.3", "1e", "8é", "inf"] {
            assert_eq!(quantity(text), None, "{text}");
        }
    }
}
