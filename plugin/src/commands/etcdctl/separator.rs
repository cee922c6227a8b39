//! Corrects an `etcdctl` command line that lacks the `--` before etcdctl's arguments.

use crate::kubectl::quoted;

/// The plugin's flags that take a value. etcdctl has none of them.
const OWN_FLAGS: [&str; 4] = ["-n", "--namespace", "--context", "--kubeconfig"];

/// Returns the command with `--` after the cluster's name, if `words` are an `etcdctl` command without one there.
pub(crate) fn corrected(words: &[String]) -> Option<String> {
    let (mut own, mut others) = (vec![], vec![]);
    let mut words = words.iter().map(String::as_str);
    while let Some(word) = words.next() {
        if word == "--" {
            let rest: Vec<_> = words.by_ref().collect();
            // Misplaced before a flag, it would make etcdctl take the flag for a key.
            let is_misplaced = others.len() > 2 && rest.first().is_some_and(|next| next.starts_with("--"));
            others.extend((!is_misplaced).then_some(word));
            others.extend(rest);
        } else if OWN_FLAGS.contains(&word) {
            own.extend([word, words.next()?]);
        } else if OWN_FLAGS.contains(&word.split('=').next()?) || word.starts_with("-n") {
            own.push(word);
        } else {
            others.push(word);
        }
    }
    let ["etcdctl", name, arguments @ ..] = &others[..] else {
        return None;
    };
    if name.starts_with('-') || *arguments.first()? == "--" {
        return None;
    }
    let line = [&["kubectl", "muster", "etcdctl", *name][..], &own, &["--"], arguments].concat();
    Some(line.into_iter().map(quoted).collect::<Vec<_>>().join(" "))
}
