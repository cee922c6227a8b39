//! The moves of a drill, and their order for a seed.

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

/// The source that a new EtcdCluster names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// No `spec.bootstrap`.
    Nothing,
    /// The backup with this number.
    Backup(usize),
    /// `latestOf`.
    Latest,
    /// `latestOf` with `until: {end: true}`, which means the same.
    End,
    /// `until`, with the point that this number chooses.
    Until(usize, Form),
}

/// The way in which a point of the continuous backup is named.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    Revision,
    Time,
    /// The end of the point's timeline.
    End,
}

/// One thing that happens to a cluster of three, or that an administrator does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Move {
    BackUp,
    Cut(u32),
    Heal,
    /// One seat loses its volume.
    LoseOne(u32),
    /// All but this seat lose their volumes.
    LoseAllBut(u32),
    Recover(u32),
    /// The EtcdCluster and its PVCs are deleted, with or without the birth record, and it is created again.
    StartOver {
        keeps_record: bool,
        origin: Origin,
    },
    /// The EtcdCluster is deleted and created again over its volumes.
    Reapply(Origin),
    DeleteRecord,
    /// The EtcdBackups are created again without their status.
    RecreateBackups,
    /// A rollback in place to the point of the present cluster that this number chooses.
    RollBack(usize, Form),
    /// A rollback in place to the present cluster's oldest EtcdBackup.
    RollBackToBackup,
    /// The user with a password gets a new one, which revokes its tokens.
    ChangePassword,
    /// The object that this number chooses among all of the cluster and its schedules is deleted.
    DeleteObject(usize),
    /// The spec gets a spread rule that no node satisfies.
    BreakScheduling,
    /// That rule is removed.
    FixScheduling,
    /// The earlier command that this number chooses is run again.
    Repeat(usize),
    /// A rollback to the point that this number chooses among those of all clusters, even deleted ones.
    Misaim(usize, Form),
    /// The commands that must be refused in the present situation are aimed at this seat.
    Untimely(u32),
}

/// The state that decides which moves are possible.
#[derive(Debug, Clone, Copy)]
enum Situation {
    Whole,
    Cut(u32),
    Survivor(u32),
    Unschedulable,
}

/// The moves of a seed.
pub(super) fn draw(seed: u64, steps: usize) -> Vec<Move> {
    let mut random = StdRng::seed_from_u64(seed);
    let (mut situation, mut backups) = (Situation::Whole, 0);
    let next = |_| {
        let choices = possible(situation, backups, &mut random);
        let chosen = choices[random.random_range(0..choices.len())];
        backups += usize::from(chosen == Move::BackUp);
        situation = match chosen {
            Move::BackUp | Move::RecreateBackups | Move::Untimely(_) => situation,
            Move::BreakScheduling => Situation::Unschedulable,
            Move::Cut(seat) => Situation::Cut(seat),
            Move::LoseAllBut(seat) => Situation::Survivor(seat),
            _ => Situation::Whole,
        };
        chosen
    };
    (0..steps).map(next).collect()
}

/// The moves to choose from; the more likely ones several times.
fn possible(situation: Situation, backups: usize, random: &mut StdRng) -> Vec<Move> {
    let (point, form) = (random.random_range(0..1000), random.random_range(0..3));
    let origin = match random.random_range(0..8) {
        0 | 1 => Origin::Until(point, [Form::Revision, Form::Time, Form::End][form]),
        2 => Origin::Latest,
        3 => Origin::End,
        4 | 5 if backups > 0 => Origin::Backup(random.random_range(0..backups)),
        _ => Origin::Nothing,
    };
    let (seat, keeps_record) = (random.random_range(0..3), random.random());
    let start_over = Move::StartOver { keeps_record, origin };
    let mut moves = vec![Move::BackUp, Move::Untimely(seat), start_over];
    moves.extend(match situation {
        Situation::Whole => vec![
            start_over,
            Move::Cut(seat),
            Move::Cut(seat),
            Move::LoseOne(seat),
            Move::LoseAllBut(seat),
            Move::Reapply(origin),
            Move::DeleteRecord,
            Move::RecreateBackups,
            Move::RollBack(point, Form::Revision),
            Move::RollBack(point, Form::Time),
            Move::RollBackToBackup,
            Move::ChangePassword,
            Move::DeleteObject(point),
            Move::DeleteObject(point),
            Move::DeleteObject(point),
            Move::DeleteObject(point),
            Move::DeleteObject(point),
            Move::BreakScheduling,
            Move::Repeat(point),
            Move::Repeat(point),
            Move::Misaim(point, Form::Revision),
            Move::Misaim(point, Form::Time),
        ],
        Situation::Unschedulable => vec![Move::FixScheduling, Move::FixScheduling],
        Situation::Cut(seat) => vec![Move::Heal, Move::Heal, Move::LoseAllBut(seat), Move::LoseAllBut(seat)],
        Situation::Survivor(seat) => vec![Move::Recover(seat), Move::Recover(seat)],
    });
    moves
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn a_seed_repeats_its_moves_and_a_few_seeds_have_every_kind() {
        assert_eq!(draw(1, 30), draw(1, 30));
        assert_ne!(draw(1, 30), draw(2, 30));
        let moves = (1..=10).flat_map(|seed| draw(seed, 30));
        let kinds: HashSet<_> = moves.map(|one| std::mem::discriminant(&one)).collect();
        assert_eq!(kinds.len(), 19);
    }
}
