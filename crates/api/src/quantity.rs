//! Sizes as Kubernetes writes them.

/// The number that a quantity of the form in the definition stands for. The API server writes quantities in its own way:
/// `1Gi` for `1024Mi`.
#[must_use]
pub fn quantity(text: &str) -> Option<f64> {
    let unit = text.find(|sign: char| sign.is_ascii_alphabetic()).unwrap_or(text.len());
    let (number, unit) = text.split_at(unit);
    let (letter, base) = match unit.strip_suffix('i') {
        Some(letter) => (letter, 1024_f64),
        None => (unit, 1000_f64),
    };
    let power = match letter {
        "" => 0,
        letter => 1 + "kMGTPE".find(&letter.replace('K', "k"))?,
    };
    Some(number.parse::<f64>().ok()? * base.powi(i32::try_from(power).ok()?))
}
