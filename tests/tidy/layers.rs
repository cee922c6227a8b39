//! The dependency rule of ARCHITECTURE.md: imports follow the layers, and no modules of a crate form a cycle.

use std::collections::BTreeSet;

use crate::imports::{Import, Modules};
use crate::repository::File;

/// The programs. [`libraries`] finds the other crates to check.
const PROGRAMS: &[&str] = &["agent/src/", "backup/src/", "operator/src/", "plugin/src/"];

/// The order of the modules below `parent`. A module imports only from its own layer and from those to its right.
struct Layers {
    program: &'static str,
    parent: &'static [&'static str],
    order: &'static str,
}

const LAYERS: &[Layers] = &[
    Layers {
        program: "agent/src/",
        parent: &[],
        order: "bin, cli > sidecar, upgrade_check, password_test > launcher > hook > etcd, kubernetes > net > pod > socket, volume > process > wording",
    },
    Layers {
        program: "agent/src/",
        parent: &["sidecar"],
        order: "run, supervise, install > agent > act > report > maintenance, sickness > observe > leadership, rollback > member > context, metrics > clock, flags",
    },
    Layers {
        program: "crates/api/src/",
        parent: &[],
        order: "catalog, gate > crd > protocol > values",
    },
    Layers {
        program: "operator/src/",
        parent: &[],
        order: "run, certificates, samples > cli > cluster > backup > runtime > pki, k8s, yaml",
    },
    Layers {
        program: "operator/src/",
        parent: &["cluster"],
        order: "controller > reconcile, watch > steady > status > state > cache > apply > build > plan > desired > precedence > observe > spec",
    },
    Layers {
        program: "crates/membership/src/",
        parent: &[],
        order: "decide, sickness > running > starting > other_data, second_cluster > recovery > advice, backoff, busy, comparison, leader_change, quorum, rejoin, transferee > types > timing",
    },
    Layers {
        program: "operator/src/",
        parent: &["backup"],
        order: "controller > run, schedule > archiver > report > job, watch",
    },
];

impl Layers {
    fn rank(&self, module: &str) -> Option<usize> {
        self.order
            .split(" > ")
            .position(|layer| layer.split(", ").any(|name| name == module))
    }

    fn is_broken_by(&self, import: &Import) -> bool {
        let ranks = self.rank(&import.from).zip(self.rank(&import.to));
        import.parent == self.parent && ranks.is_some_and(|(from, to)| from > to)
    }
}

/// Backward imports, modules without a layer, and cycles.
pub(crate) fn violations(sources: &[File]) -> Vec<String> {
    let mut complaints = BTreeSet::new();
    for program in PROGRAMS.iter().copied().chain(libraries(sources)) {
        let modules = Modules::of(program, sources);
        let mut imports = modules.imports();
        for layers in LAYERS.iter().filter(|layers| layers.program == program) {
            let unplaced = modules
                .children(layers.parent)
                .into_iter()
                .filter(|name| layers.rank(name).is_none());
            complaints.extend(unplaced.map(|name| format!("{program}: `{name}` has no layer in `{}`", layers.order)));
            // A backward import usually closes a cycle too, whose other imports are not at fault.
            for Import { place, from, to, .. } in imports.extract_if(.., |import| layers.is_broken_by(import)) {
                complaints.insert(format!(
                    "{place}: `{from}` imports `{to}`, against the order `{}`",
                    layers.order
                ));
            }
        }
        for Import { place, from, to, .. } in imports.iter().filter(|import| is_in_cycle(import, &imports)) {
            complaints.insert(format!(
                "{place}: `{from}` imports `{to}`, which depends on `{from}`: break the cycle"
            ));
        }
    }
    complaints.into_iter().collect()
}

/// The source folders of the libraries, so that a new one is checked without being listed.
fn libraries(sources: &[File]) -> impl Iterator<Item = &str> {
    let roots = sources.iter().filter_map(|file| file.path.strip_suffix("lib.rs"));
    roots.filter(|folder| folder.starts_with("crates/"))
}

fn is_in_cycle(import: &Import, all: &[Import]) -> bool {
    let (mut reached, mut open) = (BTreeSet::new(), vec![&import.to]);
    while let Some(module) = open.pop() {
        let next = all
            .iter()
            .filter(|next| next.from == *module && next.parent == import.parent);
        open.extend(next.map(|next| &next.to).filter(|to| reached.insert(*to)));
    }
    reached.contains(&import.from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::file;

    /// The places of the violations in a program with these files.
    fn places(program: &str, files: &[(&str, &str)]) -> Vec<String> {
        let sources: Vec<_> = files
            .iter()
            .map(|(name, text)| file(&format!("{program}/src/{name}"), text))
            .collect();
        let place = |complaint: &String| {
            complaint
                .split(": ")
                .next()
                .unwrap()
                .replace(&format!("{program}/src/"), "")
        };
        violations(&sources).iter().map(place).collect()
    }

    #[test]
    fn a_backward_import_is_found_however_it_is_written() {
        let in_spec = |text| {
            let root = "pub(crate) use self::plan::Plan;";
            places(
                "operator",
                &[
                    ("cluster/mod.rs", root),
                    ("cluster/plan.rs", "use super::spec::A;"),
                    ("cluster/spec.rs", text),
                ],
            )
        };
        for backward in [
            "use crate::cluster::plan::Plan;",
            "use crate::{cluster::{plan as p}};",
            "use super::plan::*;",
            "use super::Plan;",
            "fn a() { super::plan::b(); }",
            "fn a() { use crate::cluster; cluster::plan::b(); }",
            "fn a(b: Vec<crate::cluster::plan::Plan>) {}",
            "fn a() { json!({ \"a\": crate::cluster::plan::b() }); }",
        ] {
            assert_eq!(in_spec(backward), ["cluster/spec.rs:1"], "{backward}");
        }
        for harmless in [
            "/// [`super::plan`]\nfn a() {}",
            "#[cfg(test)]\nmod tests { use crate::cluster::plan; }",
            "use other::plan;",
        ] {
            assert_eq!(in_spec(harmless), [""; 0], "{harmless}");
        }
    }

    #[test]
    fn a_cycle_is_found_through_folders_and_third_modules() {
        let with = |c| {
            let folder = [
                ("a/mod.rs", "use self::inner::X;"),
                ("a/inner.rs", "use super::Y;\nuse crate::b::B;"),
            ];
            places(
                "plugin",
                &[&folder[..], &[("b.rs", "use crate::c::C;"), ("c.rs", c)]].concat(),
            )
        };
        assert_eq!(with("use crate::a::Y;"), ["a/inner.rs:2", "b.rs:1", "c.rs:1"]);
        assert_eq!(with(""), [""; 0]);
    }

    #[test]
    fn a_cycle_is_found_in_any_library() {
        let files = [
            ("lib.rs", ""),
            ("a.rs", "use crate::b::B;"),
            ("b.rs", "use crate::a::A;"),
        ];
        for library in ["crates/new", "crates/new/model"] {
            assert_eq!(places(library, &files), ["a.rs:1", "b.rs:1"]);
        }
    }

    #[test]
    fn a_new_module_of_the_operator_needs_a_layer() {
        assert_eq!(places("operator", &[("helpers.rs", "")]).len(), 1);
        assert_eq!(
            places("operator", &[("k8s/mod.rs", ""), ("k8s/helpers.rs", "")]).len(),
            0
        );
    }
}
