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
}

/// The state that decides which moves are possible.
#[derive(Debug, Clone, Copy)]
enum Situation {
    Whole,
    Cut(u32),
    Survivor(u32),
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
            Move::BackUp | Move::RecreateBackups => situation,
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
        5.. => Origin::Until(point, [Form::Revision, Form::Time, Form::End][form]),
        _ if backups == 0 => Origin::Nothing,
        0 => Origin::Nothing,
        1 | 2 => Origin::Latest,
        _ => Origin::Backup(random.random_range(0..backups)),
    };
    let (seat, keeps_record) = (random.random_range(0..3), random.random());
    let start_over = Move::StartOver { keeps_record, origin };
    let mut moves = vec![Move::BackUp, Move::BackUp, start_over];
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
        ],
        Situation::Cut(seat) => vec![Move::Heal, Move::LoseAllBut(seat), Move::LoseAllBut(seat)],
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
        assert_eq!(kinds.len(), 12);
    }
}
