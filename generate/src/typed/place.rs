//! A place in a custom resource, and the CEL expressions that reach its values from the root.

use std::fmt;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{JSONSchemaProps, JSONSchemaPropsOrArray};

#[derive(Debug, Clone, PartialEq, Eq)]
enum Step {
    Field(String),
    /// Each of these keys of a map. Several are held in turn by the CEL variable `k`.
    Keys(Vec<&'static str>),
    /// Each item of a list.
    Items,
}

/// A path from the root, through at most one list.
#[derive(Debug, Clone)]
pub(super) struct Place(Vec<Step>);

/// Calls `found` for `schema` and the fields below it. Lists without `maxItems`, and lists in lists, are left out: the API
/// server would estimate the cost of a rule over them above its limit.
pub(super) fn visit(schema: &mut JSONSchemaProps, place: &Place, found: &mut dyn FnMut(&mut JSONSchemaProps, &Place)) {
    found(schema, place);
    for (name, field) in schema.properties.iter_mut().flatten() {
        visit(field, &place.field(name), found);
    }
    if let (Some(JSONSchemaPropsOrArray::Schema(item)), Some(_), false) =
        (&mut schema.items, schema.max_items, place.is_in_list())
    {
        visit(item, &place.items(), found);
    }
}

impl Place {
    pub(super) fn spec() -> Self {
        Self(Vec::new()).field("spec")
    }

    pub(super) fn field(&self, name: &str) -> Self {
        self.then(Step::Field(name.to_owned()))
    }

    pub(super) fn keys(&self, keys: &[&'static str]) -> Self {
        self.then(Step::Keys(keys.to_vec()))
    }

    pub(super) fn items(&self) -> Self {
        self.then(Step::Items)
    }

    fn then(&self, step: Step) -> Self {
        Self(self.0.iter().cloned().chain([step]).collect())
    }

    pub(super) fn is_in_list(&self) -> bool {
        self.0.contains(&Step::Items)
    }

    /// The value below `root`, for a place outside of lists.
    pub(super) fn path(&self, root: &str) -> String {
        reach(root, &self.0).1
    }

    /// Whether the value below `root` is set, for a place outside of lists.
    pub(super) fn is_set(&self, root: &str) -> String {
        reach(root, &self.0).0
    }

    /// The `fieldPath` of a rule, which can name neither an item nor, on Kubernetes 1.29, a key.
    pub(super) fn field_path(&self) -> String {
        let fields = self.0.iter().take_while(|step| matches!(step, Step::Field(_)));
        format!(".{}", Self(fields.cloned().collect()))
    }

    /// Whether every value `v` here satisfies `condition`.
    pub(super) fn all(&self, condition: &str) -> String {
        let one = |root, steps| {
            let (is_set, value) = reach(root, steps);
            format!("!({is_set}) || [{value}].all(v, {condition})")
        };
        let all = match self.around_list() {
            None => one("self", &self.0),
            Some((list, item)) => {
                let (is_set, list) = reach("self", list);
                match item {
                    [] => format!("!({is_set}) || {list}.all(v, {condition})"),
                    item => format!("!({is_set}) || {list}.all(item, {})", one("item", item)),
                }
            }
        };
        match self.0.last() {
            Some(Step::Keys(keys)) if keys.len() > 1 => format!("['{}'].all(k, {all})", keys.join("','")),
            _ => all,
        }
    }

    /// Whether the stored object has the value `v` here. It compares with `in`, because the estimated cost of `==` grows
    /// with the length of strings, and quantities have no maximum length.
    pub(super) fn was_stored(&self) -> String {
        let one = |root, steps| {
            let (is_set, value) = reach(root, steps);
            format!("{is_set} && v in [{value}]")
        };
        let Some((list, item)) = self.around_list() else {
            return one("oldSelf", &self.0);
        };
        let (is_set, list) = reach("oldSelf", list);
        match item {
            [] => format!("{is_set} && v in {list}"),
            item => format!("{is_set} && {list}.exists(old, {})", one("old", item)),
        }
    }

    /// The steps to the list, and those within an item.
    fn around_list(&self) -> Option<(&[Step], &[Step])> {
        let list = self.0.iter().position(|step| *step == Step::Items)?;
        Some((&self.0[..list], &self.0[list + 1..]))
    }
}

/// The expression for whether the value at the end of `steps` is set, and the one for the value.
fn reach(root: &str, steps: &[Step]) -> (String, String) {
    let (mut tests, mut value) = (Vec::new(), root.to_owned());
    for step in steps {
        match step {
            Step::Field(name) => {
                value = format!("{value}.{name}");
                // Every kind requires its spec.
                tests.extend((value != "self.spec" && value != "oldSelf.spec").then(|| format!("has({value})")));
            }
            Step::Keys(keys) => {
                let key = match keys[..] {
                    [key] => format!("'{key}'"),
                    _ => "k".to_owned(),
                };
                tests.push(format!("{key} in {value}"));
                value = format!("{value}[{key}]");
            }
            Step::Items => {}
        }
    }
    (tests.join(" && "), value)
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, step) in self.0.iter().enumerate() {
            match step {
                Step::Field(name) if index == 0 => f.write_str(name)?,
                Step::Field(name) => write!(f, ".{name}")?,
                Step::Keys(keys) => write!(f, ".{}", keys.join(" or "))?,
                Step::Items => f.write_str("[]")?,
            }
        }
        Ok(())
    }
}
