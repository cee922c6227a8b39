//! The rules that look at one source: each gives the lines that break it, counted from 1, and what to do.

use muster_reasons::Reason;

use crate::gate;
use crate::repository::File;

const LINES_OF_A_FILE: usize = 500;
const LINES_OF_A_FUNCTION: usize = 70;
/// Functions that may be longer, each with its reason. Empty is best.
const LONG_FUNCTIONS: &[(&str, &str)] = &[];

/// Texts that the code of some folders may not contain.
struct Wall {
    folders: &'static [&'static str],
    /// The one file of the folder that may contain them.
    except: Option<&'static str>,
    texts: &'static [&'static str],
    why: &'static str,
}

/// Modules that only agents use, with what makes an executable large: clients of the API server and of etcd, and TLS.
const FOR_AGENTS: &[&str] = &[
    "crate::sidecar",
    "crate::kubernetes",
    "crate::etcd",
    "crate::pod::certificates",
    "crate::net::secure_get",
];

/// The operator's stages that do no I/O and read no clock.
const PURE_STAGES: &[&str] = &[
    "operator/src/cluster/spec/",
    "operator/src/cluster/desired/",
    "operator/src/cluster/precedence.rs",
    "operator/src/cluster/plan/",
    "operator/src/cluster/build/",
    "operator/src/pki/",
];

const WALLS: &[Wall] = &[
    Wall {
        folders: &["crates/membership/src/"],
        except: None,
        texts: &["kube::", "k8s_openapi", "tokio::"],
        why: "the core is pure",
    },
    Wall {
        folders: &["crates/membership/src/"],
        except: Some("advice.rs"),
        texts: &["kubectl"],
        why: "commands are advice",
    },
    Wall {
        folders: &["agent/src/launcher/", "agent/src/socket/", "agent/src/hook/"],
        except: None,
        texts: FOR_AGENTS,
        why: "each pod has a copy of the launcher, which has to stay small",
    },
    Wall {
        folders: &["agent/src/sidecar/maintenance/", "agent/src/sidecar/metrics/"],
        except: None,
        texts: &["agent::"],
        why: "a task has its own state and a read-only view of the member",
    },
    Wall {
        folders: PURE_STAGES,
        except: None,
        texts: &["kube::Client", "Api<", ".await"],
        why: "this stage is pure",
    },
    Wall {
        folders: PURE_STAGES,
        except: None,
        texts: &["::now", ".elapsed("],
        why: "this stage is pure, so it takes the time as a parameter",
    },
];

pub(crate) type Complaints = Vec<(usize, String)>;

pub(crate) const RULES: &[fn(&File) -> Complaints] = &[
    header,
    file_length,
    function_length,
    home_of_tests,
    reasons,
    walls,
    gate::permits,
];

pub(crate) fn header(file: &File) -> Complaints {
    if file.text.starts_with("//! ") {
        vec![]
    } else {
        vec![(1, "begins without a header: say in `//!` what the file is about".into())]
    }
}

pub(crate) fn file_length(file: &File) -> Complaints {
    match file.text.lines().count() {
        0..=LINES_OF_A_FILE => vec![],
        lines => vec![(
            lines,
            format!("beyond {LINES_OF_A_FILE} lines: split the file along an idea"),
        )],
    }
}

pub(crate) fn function_length(file: &File) -> Complaints {
    let lines: Vec<_> = file.text.lines().collect();
    let mut complaints = vec![];
    for (at, line) in lines.iter().enumerate() {
        let indent = &line[..line.len() - line.trim_start().len()];
        let words = line.split([' ', '(', ')', '<']);
        let mut words = words.skip_while(|word| ["", "pub", "crate", "super", "const", "async"].contains(word));
        let (Some("fn"), Some(name)) = (words.next(), words.next()) else {
            continue;
        };
        let end = format!("{indent}}}");
        let length = lines[at..]
            .iter()
            .position(|line| *line == end)
            .map_or(0, |last| last + 1);
        let one_line = line.ends_with('}') || line.ends_with(';');
        let may = LONG_FUNCTIONS.iter().any(|(long, _)| *long == name);
        if length > LINES_OF_A_FUNCTION && !one_line && !may {
            complaints.push((at + 1, format!("`{name}` has {length} lines: cut it along an idea")));
        }
    }
    complaints
}

pub(crate) fn home_of_tests(file: &File) -> Complaints {
    let elsewhere = file.path.contains("/src/") && file.path.ends_with("_tests.rs");
    let lines = file.text.lines().enumerate();
    let paths = lines.filter(|(_, line)| line.trim_start().starts_with("#[path"));
    let why = "unit tests live in `mod tests` of their file, or in `tests.rs` beside it";
    let broken = elsewhere.then_some(0).into_iter().chain(paths.map(|(at, _)| at));
    broken.map(|at| (at + 1, why.into())).collect()
}

pub(crate) fn reasons(file: &File) -> Complaints {
    // Some types of conditions are words of the table too, and `Unknown` is a status.
    if !file.is_in(&["agent/src/", "operator/src/", "plugin/src/", "backup/src/"])
        || file.path.ends_with("/conditions.rs")
    {
        return vec![];
    }
    let names = Reason::ALL.iter().map(|reason| reason.name());
    let literals: Vec<_> = names.map(|name| (name, format!("\"{name}\""))).collect();
    let written_out = |(at, line): (usize, &str)| {
        let (name, _) = literals.iter().find(|(_, literal)| line.contains(literal.as_str()))?;
        Some((at, format!("writes a reason out: take `Reason::{name}` from the table")))
    };
    file.product_lines().filter_map(written_out).collect()
}

/// The product's lines of code, with `use crate::{a, b}` written as `crate::a crate::b`.
fn code(file: &File) -> impl Iterator<Item = (usize, String)> {
    let mut group = false;
    let lines = file
        .product_lines()
        .filter(|(_, line)| !line.trim_start().starts_with("//"));
    lines.map(move |(at, line)| {
        group |= line.contains("use crate::{");
        let names = line.replace("use crate::{", "").replace(['{', '}', ' '], "");
        let shown = if group {
            names.split(',').map(|name| format!("crate::{name} ")).collect()
        } else {
            line.to_owned()
        };
        group &= !line.contains(';');
        (at, shown)
    })
}

/// Whether `line` contains `text`, other than as the beginning of a longer identifier.
fn names(line: &str, text: &str) -> bool {
    let in_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let mut rests = line.match_indices(text).map(|(at, _)| &line[at + text.len()..]);
    rests.any(|rest| !(text.ends_with(in_word) && rest.starts_with(in_word)))
}

pub(crate) fn walls(file: &File) -> Complaints {
    let mut complaints = vec![];
    for wall in WALLS.iter().filter(|wall| file.is_in(wall.folders)) {
        if wall.except.is_some_and(|except| file.path.ends_with(except)) {
            continue;
        }
        for (at, line) in code(file) {
            let text = wall.texts.iter().find(|text| names(&line, text));
            complaints.extend(text.map(|text| (at, format!("names `{text}`: {}", wall.why))));
        }
    }
    complaints
}
