//! `__complete`: shell completion. kubectl calls it through a program named `kubectl_complete-muster`. The output has
//! one candidate per line, then a directive that says whether file names are candidates too.

use clap::{Arg, Command};
use kube::ResourceExt;

use crate::kubernetes::ConnectFlags;
use crate::objects::clusters;

/// Directive: do not complete file names.
const NO_FILES: &str = ":4\n";
/// Directive: complete file names.
const FILES: &str = ":0\n";

/// The candidates for the word that is being typed.
#[derive(Debug, PartialEq, Eq)]
enum Candidates {
    /// Fixed words, each optionally followed by a tab and a description.
    Words(Vec<String>),
    /// The names of EtcdClusters.
    Clusters,
    Files,
}

/// Returns the completions for the last of `words`, in kubectl's format.
pub(crate) async fn complete(command: &Command, words: &[String]) -> String {
    let typed = words.last().map_or("", String::as_str);
    let found = match candidates(command, words) {
        Candidates::Files => return FILES.into(),
        Candidates::Words(found) => found,
        Candidates::Clusters => names(words).await.unwrap_or_default(),
    };
    let found = found.into_iter().filter(|word| word.starts_with(typed));
    found.map(|word| word + "\n").collect::<String>() + NO_FILES
}

async fn names(words: &[String]) -> anyhow::Result<Vec<String>> {
    let kubernetes = ConnectFlags::of_words(words).connect().await?;
    let clusters = clusters(&kubernetes, false).await?;
    Ok(clusters.iter().map(ResourceExt::name_any).collect())
}

fn candidates(command: &Command, words: &[String]) -> Candidates {
    let Some((typed, before)) = words.split_last() else {
        return Candidates::Words(vec![]);
    };
    let mut task = None;
    let mut arguments = 0;
    let mut value_of = None;
    for word in before {
        if value_of.take().is_some() {
            continue;
        }
        let flags = task.unwrap_or(command).get_arguments().chain(command.get_arguments());
        value_of = flags.filter(|flag| flag.get_action().takes_values()).find(|flag| {
            let long = flag
                .get_long()
                .is_some_and(|long| word.strip_prefix("--") == Some(long));
            long || flag.get_short().is_some_and(|short| *word == format!("-{short}"))
        });
        match command.find_subcommand(word) {
            _ if word.starts_with('-') => {}
            Some(found) if task.is_none() => task = Some(found),
            _ => arguments += 1,
        }
    }
    if let Some(flag) = value_of {
        return values(flag);
    }
    let described = |name: String, about: Option<&clap::builder::StyledStr>| match about {
        Some(about) => format!("{name}\t{about}"),
        None => name,
    };
    let Some(task) = task else {
        let tasks = command.get_subcommands().filter(|task| !task.is_hide_set());
        return Candidates::Words(
            tasks
                .map(|task| described(task.get_name().into(), task.get_about()))
                .collect(),
        );
    };
    if typed.starts_with('-') {
        let flags = task.get_arguments().chain(command.get_arguments());
        let flags = flags.filter_map(|flag| Some(described(format!("--{}", flag.get_long()?), flag.get_help())));
        return Candidates::Words(flags.collect());
    }
    let argument = task.get_positionals().nth(arguments);
    argument.map_or(Candidates::Words(vec![]), values)
}

/// The candidates for a positional argument, or for the value of a flag.
fn values(argument: &Arg) -> Candidates {
    let values = argument.get_possible_values();
    match argument.get_id().as_str() {
        "name" => Candidates::Clusters,
        "kubeconfig" | "file" | "identity" => Candidates::Files,
        _ => Candidates::Words(values.iter().map(|value| value.get_name().to_owned()).collect()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn for_line(line: &str) -> Candidates {
        let words: Vec<_> = line.split(' ').map(str::to_owned).collect();
        candidates(&crate::cli::command(), &words)
    }

    fn has(candidates: &Candidates, wanted: &str) -> bool {
        matches!(candidates, Candidates::Words(words) if words.iter().any(|word| word.split('\t').next() == Some(wanted)))
    }

    #[test]
    fn candidates_depend_on_the_position_in_the_line() {
        assert!(has(&for_line("sta"), "status") && !has(&for_line("__"), "__complete"));
        assert!(has(&for_line("-n apps s"), "snapshot"));
        for line in [
            "why d",
            "-n apps snapshot ",
            "defrag --context a ",
            "rollback --to 7 ",
            "backups ",
            "usage --depth 3 ",
        ] {
            assert_eq!(for_line(line), Candidates::Clusters, "{line}");
        }
        assert_eq!(for_line("snapshot db "), Candidates::Files);
        assert_eq!(for_line("usage -f "), Candidates::Files);
        assert_eq!(for_line("--kubeconfig "), Candidates::Files);
        assert!(has(&for_line("status db --w"), "--watch") && has(&for_line("status db --n"), "--namespace"));
        assert!(has(&for_line("status db -o "), "yaml"));
        assert_eq!(for_line("why db "), Candidates::Words(vec![]));
        let shells = ["bash", "elvish", "fish", "powershell", "zsh"].map(str::to_owned);
        assert_eq!(for_line("completion "), Candidates::Words(shells.into()));
    }
}
