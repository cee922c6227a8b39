//! The imports between the modules of a crate, read from its sources. Test code is left out.

use std::collections::{BTreeMap, BTreeSet};

use proc_macro2::{TokenStream, TokenTree};
use syn::visit::{self, Visit};
use syn::{Attribute, Ident, Item, ItemUse, Macro, UseTree};

use crate::repository::File;

/// The segments of a path, from the crate root unless stated otherwise.
pub(crate) type Path = Vec<String>;

/// A reference from one module to a sibling, or from something below the one to something below the other.
pub(crate) struct Import {
    /// The module that contains both.
    pub(crate) parent: Path,
    pub(crate) from: String,
    pub(crate) to: String,
    /// `file:line`.
    pub(crate) place: String,
}

/// The paths in one file, as they are written.
#[derive(Default)]
struct Mentions {
    /// Each path with its line.
    paths: Vec<(Path, usize)>,
    /// The names that `use` declarations bring into scope.
    names: BTreeMap<String, Path>,
}

/// The modules of a crate.
pub(crate) struct Modules<'a>(BTreeMap<Path, (&'a File, Mentions)>);

impl<'a> Modules<'a> {
    /// Parses the sources in `folder`, which ends with `src/`.
    pub(crate) fn of(folder: &str, sources: &'a [File]) -> Self {
        let parse = |file: &'a File| {
            let name = file.path.strip_prefix(folder)?.strip_suffix(".rs")?;
            let module: Path = name
                .split('/')
                .filter(|part| !["mod", "lib"].contains(part))
                .map(str::to_owned)
                .collect();
            let mut mentions = Mentions::default();
            mentions.visit_file(&syn::parse_file(&file.text).expect("a Rust source"));
            let is_library = !module
                .iter()
                .any(|part| ["tests", "main", "bin"].contains(&part.as_str()));
            is_library.then_some((module, (file, mentions)))
        };
        Self(sources.iter().filter_map(parse).collect())
    }

    /// The names of the modules directly below `parent`.
    pub(crate) fn children(&self, parent: &[&str]) -> BTreeSet<&str> {
        let below = self.0.keys().filter_map(|module| module.split_last());
        below
            .filter(|(_, above)| *above == parent)
            .map(|(name, _)| name.as_str())
            .collect()
    }

    /// Every import between siblings. A module that uses its parent's own items, or its child's, has none.
    pub(crate) fn imports(&self) -> Vec<Import> {
        let mut imports = vec![];
        for (module, (file, mentions)) in &self.0 {
            for (path, line) in &mentions.paths {
                let Some(target) = self.resolve(module, path, 0) else {
                    continue;
                };
                let shared = module.iter().zip(&target).take_while(|(a, b)| a == b).count();
                if let (Some(from), Some(to)) = (module.get(shared), target.get(shared)) {
                    let (parent, place) = (module[..shared].to_vec(), format!("{}:{line}", file.path));
                    imports.push(Import {
                        parent,
                        from: from.clone(),
                        to: to.clone(),
                        place,
                    });
                }
            }
        }
        imports
    }

    /// The module that defines what `path` means in `module`, following re-exports. `None` for another crate's item.
    fn resolve(&self, module: &Path, path: &[String], depth: usize) -> Option<Path> {
        let mut at = module.clone();
        for segment in path {
            let child = [at.as_slice(), std::slice::from_ref(segment)].concat();
            let imported = self.0.get(&at).and_then(|(_, mentions)| mentions.names.get(segment));
            match (segment.as_str(), imported) {
                ("crate", _) => at.clear(),
                ("super", _) => drop(at.pop()),
                ("self", _) => {}
                _ if self.0.contains_key(&child) => at = child,
                // The bound ends `use name::name`, where an item has the name of its crate.
                (_, Some(source)) if depth < 8 => at = self.resolve(&at, source, depth + 1)?,
                _ => break,
            }
        }
        Some(at)
    }
}

impl Mentions {
    fn add_tree(&mut self, prefix: &[String], tree: &UseTree) {
        let with = |name: &Ident| [prefix, &[name.to_string()]].concat();
        let (name, alias) = match tree {
            UseTree::Path(path) => return self.add_tree(&with(&path.ident), &path.tree),
            UseTree::Group(group) => return group.items.iter().for_each(|tree| self.add_tree(prefix, tree)),
            UseTree::Glob(glob) => return self.paths.push((prefix.to_vec(), glob.star_token.span.start().line)),
            UseTree::Name(name) if name.ident == "self" => (&name.ident, prefix.last().cloned()),
            UseTree::Name(name) => (&name.ident, Some(name.ident.to_string())),
            UseTree::Rename(rename) => (&rename.ident, Some(rename.rename.to_string())),
        };
        self.names.extend(alias.map(|alias| (alias, with(name))));
        self.paths.push((with(name), name.span().start().line));
    }

    /// Adds a path in code. A single name is covered by its `use`, or is a local variable.
    fn add_path<'a>(&mut self, segments: impl IntoIterator<Item = &'a Ident>) {
        let segments: Vec<&Ident> = segments.into_iter().collect();
        if let [first, _, ..] = segments[..] {
            self.paths.push((
                segments.iter().map(ToString::to_string).collect(),
                first.span().start().line,
            ));
        }
    }

    /// Adds the paths in the arguments of a macro, which are not parsed.
    fn add_tokens(&mut self, tokens: TokenStream) {
        let (mut path, mut colons) = (Vec::new(), 0);
        for token in tokens {
            if matches!(&token, TokenTree::Punct(punct) if punct.as_char() == ':') {
                colons += 1;
                continue;
            }
            if std::mem::take(&mut colons) != 2 {
                self.add_path(&std::mem::take(&mut path));
            }
            match token {
                TokenTree::Ident(name) => path.push(name),
                TokenTree::Group(group) => self.add_tokens(group.stream()),
                TokenTree::Punct(_) | TokenTree::Literal(_) => {}
            }
        }
        self.add_path(&path);
    }
}

impl Visit<'_> for Mentions {
    fn visit_item(&mut self, item: &Item) {
        let is_test = |attribute: &Attribute| {
            attribute.path().is_ident("cfg") && attribute.parse_args::<Ident>().is_ok_and(|name| name == "test")
        };
        if !matches!(item, Item::Mod(module) if module.attrs.iter().any(is_test)) {
            visit::visit_item(self, item);
        }
    }

    fn visit_item_use(&mut self, item: &ItemUse) {
        self.add_tree(&[], &item.tree);
    }

    fn visit_path(&mut self, path: &syn::Path) {
        self.add_path(path.segments.iter().map(|segment| &segment.ident));
        visit::visit_path(self, path);
    }

    fn visit_macro(&mut self, call: &Macro) {
        self.add_tokens(call.tokens.clone());
    }
}
