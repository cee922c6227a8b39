//! The code and the shell commands of a page of the manual, and the output that the page promises.

/// A fenced `sh` block.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Step {
    /// The block's content.
    pub(crate) script: String,
    /// The content of the `text` block that directly follows it.
    pub(crate) output: Option<String>,
}

/// Returns the page's steps in order.
pub(crate) fn steps(page: &str) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    let mut follows_script = false;
    // Prose and fenced blocks alternate.
    for (at, part) in page.split("```").enumerate() {
        if at % 2 == 0 {
            follows_script &= part.trim().is_empty();
        } else if let Some(script) = part.strip_prefix("sh\n") {
            steps.push(Step {
                script: script.to_owned(),
                output: None,
            });
            follows_script = true;
        } else {
            if let (true, Some(output), Some(step)) = (follows_script, part.strip_prefix("text\n"), steps.last_mut()) {
                step.output = Some(output.to_owned());
            }
            follows_script = false;
        }
    }
    steps
}

/// The first fenced block or inline code that has these words.
pub(crate) fn code<'a>(page: &'a str, words: &str) -> Option<&'a str> {
    let mut pieces = Vec::new();
    // Prose and fenced blocks alternate, and so do plain text and inline code.
    for (at, part) in page.split("```").enumerate() {
        if at % 2 == 0 {
            pieces.extend(part.split('`').skip(1).step_by(2));
        } else {
            pieces.extend(part.split_once('\n').map(|(_language, block)| block));
        }
    }
    pieces.into_iter().find(|piece| piece.contains(words))
}

/// Compares output with the page's, word by word. Words with a digit vary between runs (ages, sizes, revisions, the leader), so any
/// such word matches any other. A single digit is a count, and must be the same.
pub(crate) fn output_matches(expected: &str, found: &str) -> bool {
    fn words(text: &str) -> Vec<Vec<Option<&str>>> {
        let varies = |word: &str| word.contains(|letter: char| letter.is_ascii_digit()) && word.len() > 1;
        let lines = text.lines().map(str::split_whitespace);
        lines
            .map(|line| line.map(|word| (!varies(word)).then_some(word)).collect())
            .collect()
    }
    words(expected) == words(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_belongs_to_the_block_directly_before_it() {
        let page = "```sh\na\n```\n\n```text\nb\n```\n```yaml\nc\n```\n```sh\nd\n```\nprose\n```text\ne\n```\n";
        let step = |script: &str, output: Option<&str>| Step {
            script: script.to_owned(),
            output: output.map(str::to_owned),
        };
        assert_eq!(steps(page), [step("a\n", Some("b\n")), step("d\n", None)]);
    }

    #[test]
    fn code_is_found_inline_and_in_blocks_but_not_in_prose() {
        let page = "get it with `get a`, or\n```sh\nget b\n```\n";
        assert_eq!(code(page, "get"), Some("get a"));
        assert_eq!(code(page, "get b"), Some("get b\n"));
        assert_eq!(code(page, "get it"), None);
    }

    #[test]
    fn ages_and_the_leader_may_differ_but_counts_and_words_may_not() {
        let expected = "etcd   3   etcd-0   Ready   7s\n";
        assert!(output_matches(expected, "etcd 3 etcd-2 Ready 1m12s"));
        for found in [
            "etcd 2 etcd-0 Ready 7s",
            "etcd 3 etcd-0 Joining 7s",
            "etcd 3 Ready 7s",
            "",
        ] {
            assert!(!output_matches(expected, found), "{found}");
        }
    }
}
