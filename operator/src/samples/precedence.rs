//! The table of precedence in `docs/reference/operations.md`.

use crate::cluster::precedence::{Effect, Operation};

/// The table, with a row for each operation that can be held.
pub fn table() -> String {
    let rows: Vec<String> = Operation::ALL.into_iter().filter_map(row).collect();
    format!(
        "\n| Operation | Waits for | Is refused during | Is skipped during |\n|---|---|---|---|\n{}\n",
        rows.concat()
    )
}

fn row(operation: Operation) -> Option<String> {
    let held_by = |effects: &[Effect]| -> Vec<&str> {
        let rules = operation.held_by().iter().filter(|(_, it)| effects.contains(it));
        rules.map(|(by, _)| by.name()).collect()
    };
    let mut waits = held_by(&[Effect::Waits]);
    waits.extend(operation.rolls_out().then_some("its rollouts"));
    waits.extend(operation.needs_all_members().then_some("**all members**"));
    let cells = [
        waits,
        held_by(&[Effect::Refused, Effect::Fails]),
        held_by(&[Effect::Skipped]),
    ];
    let is_held = cells.iter().any(|cell| !cell.is_empty());
    let [waits, refused, skipped] = cells.map(|cell| cell.join(", "));
    is_held.then(|| format!("| {} | {waits} | {refused} | {skipped} |\n", operation.name()))
}
