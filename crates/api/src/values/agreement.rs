//! Whether a member agrees with a majority. The agents and backups share this rule.

/// The result of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Agreement {
    /// No difference was found.
    Agrees,
    /// The data differs.
    Differs,
}

/// Judges one of `voters` by its comparisons with the others. It differs if a majority has other data, or if all were compared and it
/// is not in a majority. `None` if too few were compared.
#[must_use]
pub fn with_majority(comparisons: &[Agreement], voters: usize) -> Option<Agreement> {
    let differing = comparisons.iter().filter(|other| **other == Agreement::Differs).count();
    let compared = comparisons.len() + 1;
    if 2 * (compared - differing) > voters {
        Some(Agreement::Agrees)
    } else if 2 * differing > voters || compared >= voters {
        Some(Agreement::Differs)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::Agreement::{Agrees, Differs};
    use super::*;

    #[test]
    fn a_member_differs_if_the_majority_disagrees_or_there_is_none() {
        for (comparisons, voters, expected) in [
            (&[Agrees, Agrees][..], 3, Some(Agrees)),
            (&[Agrees, Differs], 3, Some(Agrees)),
            (&[Agrees], 3, Some(Agrees)),
            (&[Differs, Differs], 3, Some(Differs)),
            (&[Differs], 3, None),
            (&[], 3, None),
            (&[], 1, Some(Agrees)),
            (&[Differs], 2, Some(Differs)),
            (&[Agrees, Differs, Differs], 4, Some(Differs)),
            (&[Differs, Differs, Differs], 5, Some(Differs)),
        ] {
            assert_eq!(
                with_majority(comparisons, voters),
                expected,
                "{comparisons:?} of {voters}"
            );
        }
    }
}
