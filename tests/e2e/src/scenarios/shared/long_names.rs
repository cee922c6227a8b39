//! The longest names that Kubernetes and Muster accept.

use std::rc::Rc;

use anyhow::Result;

use crate::ctx::Ctx;
use crate::namespace;

/// A cluster's name of 52 characters.
pub(crate) fn longest_name(start: &str) -> String {
    format!("{start:x<52}")
}

/// Creates a second namespace, whose name has 63 characters. It is removed when the scenario ends.
pub(crate) async fn longest_namespace(cx: &Ctx) -> Result<Rc<Ctx>> {
    let title = format!("{:x<59}", cx.namespace.trim_start_matches("e2e-"));
    let there = Rc::new(Ctx::new(Rc::clone(&cx.world), &title, &cx.version));
    namespace::create(&there).await?;
    let left = Rc::clone(&there);
    cx.at_end("the other namespace", async move { namespace::remove(&left).await });
    Ok(there)
}
