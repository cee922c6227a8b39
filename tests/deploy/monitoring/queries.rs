//! The names of metrics in a PromQL query. Whatever is no known word of the language counts as a metric, so that a new one is
//! complained about, and not overlooked.

use std::collections::BTreeSet;

/// Words before a list of labels.
const BEFORE_LABELS: &[&str] = &["by", "without", "on", "ignoring", "group_left", "group_right"];
/// Words that stand for themselves: operators, and aggregations before `by`.
const WORDS: &[&str] = &[
    "and", "or", "unless", "bool", "offset", "sum", "min", "max", "avg", "count",
];

/// The metrics that a query asks for.
pub(crate) fn metrics(query: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut rest = query;
    while let Some(first) = rest.chars().next() {
        rest = match first {
            '"' | '\'' => after(&rest[1..], first),
            '{' => after_labels(&rest[1..]),
            '[' => after(rest, ']'),
            _ if is_of_word(first) => {
                let end = rest.find(|letter| !is_of_word(letter)).unwrap_or(rest.len());
                let (word, next) = rest.split_at(end);
                let in_parentheses = next.trim_start().starts_with('(');
                if BEFORE_LABELS.contains(&word) {
                    if in_parentheses { after(next, ')') } else { next }
                } else {
                    // A variable of Grafana, a number and a duration are none either.
                    let other =
                        in_parentheses || word.starts_with(|letter: char| letter == '$' || letter.is_ascii_digit());
                    if !other && !WORDS.contains(&word) {
                        found.insert(word.to_owned());
                    }
                    next
                }
            }
            _ => &rest[first.len_utf8()..],
        };
    }
    found
}

fn is_of_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || "_:$".contains(letter)
}

/// The text after the next `end`.
fn after(text: &str, end: char) -> &str {
    text.split_once(end).map_or("", |(_, rest)| rest)
}

/// The text after the brace that closes a list of labels: their values may have braces, too.
fn after_labels(mut text: &str) -> &str {
    while let Some(at) = text.find(['"', '}']) {
        let rest = &text[at + 1..];
        if text[at..].starts_with('}') {
            return rest;
        }
        text = after(rest, '"');
    }
    ""
}

#[test]
fn metrics_are_told_from_the_rest_of_a_query() {
    let found = |query| metrics(query).into_iter().collect::<Vec<_>>();
    assert_eq!(
        found(
            r#"sum by (a, b) (rate(c_total{d="e}", f=~"g"}[5m])) / on (h) group_left i > bool 4 * 1.5e3 or 0 * j offset 1h"#
        ),
        ["c_total", "i", "j"]
    );
    assert_eq!(found(r#"label_replace(time() - k, "l", "$1", "m", "n")"#), ["k"]);
    assert_eq!(found("increase(o[$__rate_interval]) unless absent(p)"), ["o", "p"]);
}
