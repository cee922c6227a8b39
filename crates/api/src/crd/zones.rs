//! The warning about a quorum in one zone, which the operator and the kubectl plugin both give.

/// The label of a node with its zone.
pub const LABEL: &str = "topology.kubernetes.io/zone";
/// The number of zones that a cluster needs to survive the failure of any one of them.
pub const ENOUGH: usize = 3;

/// A zone that holds a quorum of a cluster's members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SharedZone<'a> {
    zone: &'a str,
    pods: Vec<&'a str>,
    /// How many of `pods` may stay, so that the other members are a quorum without them.
    may_stay: usize,
}

impl<'a> SharedZone<'a> {
    /// Finds the zone among the wanted pods, given as name and zone in the order of their seats. A cluster of 1 or 2
    /// members has none, because it survives no failure wherever they run.
    #[must_use]
    pub fn find(size: u32, placed: &[(&'a str, &'a str)]) -> Option<Self> {
        let quorum = size as usize / 2 + 1;
        let may_stay = (size as usize).checked_sub(quorum).filter(|spare| *spare > 0)?;
        placed.iter().find_map(|&(_, zone)| {
            let inside = placed.iter().filter(|(_, other)| *other == zone);
            let pods: Vec<_> = inside.map(|(pod, _)| *pod).collect();
            (pods.len() >= quorum).then_some(Self { zone, pods, may_stay })
        })
    }

    /// One of the pods that should leave the zone.
    #[must_use]
    pub fn pod_to_move(&self) -> Option<&'a str> {
        self.pods.last().copied()
    }

    /// The message, if the nodes of the Kubernetes cluster are in this many `zones`; `None` if there is no other zone.
    #[must_use]
    pub fn message(&self, zones: usize) -> Option<String> {
        let moved = listed(&self.pods[self.may_stay..]);
        let action = match zones {
            0 | 1 => return None,
            ENOUGH.. => format!("Move {moved} out of this zone."),
            _ => format!("Nodes exist in only 2 zones: add nodes in a third, then move {moved} out of this zone."),
        };
        Some(format!(
            "{} run in zone {}: a zone failure would cause quorum loss. {action}",
            listed(&self.pods),
            self.zone
        ))
    }
}

fn listed(names: &[&str]) -> String {
    match names.split_last() {
        Some((last, rest)) if !rest.is_empty() => format!("{} and {last}", rest.join(", ")),
        _ => names.concat(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(placed: &[&str], zones: usize) -> Option<String> {
        let pods = ["db-0", "db-1", "db-2", "db-3", "db-4"];
        let size = placed.len() as u32;
        let placed = pods.into_iter().zip(placed.iter().copied());
        let placed: Vec<_> = placed.filter(|(_, zone)| !zone.is_empty()).collect();
        SharedZone::find(size, &placed)?.message(zones)
    }

    #[test]
    fn a_quorum_in_one_zone_names_the_fewest_members_to_move() {
        assert_eq!(
            message(&["a", "b", "a"], 3).unwrap(),
            "db-0 and db-2 run in zone a: a zone failure would cause quorum loss. Move db-2 out of this zone."
        );
        for (placed, zones, action) in [
            (&["a", "a", "a"][..], 4, "Move db-1 and db-2 out"),
            (&["b", "a", "a", "a", "c"], 3, "Move db-3 out"),
            (&["a", "a", ""], 3, "Move db-1 out"),
            (&["a", "b", "b"], 2, "add nodes in a third, then move db-2 out"),
        ] {
            let found = message(placed, zones).unwrap();
            assert!(found.contains(action), "{found}");
        }
    }

    #[test]
    fn there_is_no_warning_where_no_move_would_help() {
        for (placed, zones) in [
            (&["a", "b", "c"][..], 3),
            (&["a", "a", "b", "b", "c"], 3),
            (&["a", "a", "a"], 1),
            (&["", "", ""], 3),
            (&["a", "a"], 3),
            (&["a"], 3),
            (&[], 3),
        ] {
            assert_eq!(message(placed, zones), None, "{placed:?}");
        }
    }
}
