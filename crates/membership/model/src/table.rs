//! The long searches of `make model`, each printed as one row of a table.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::thread;
use std::time::Instant;

use muster_membership_model::etcd::HealthRule;
use muster_membership_model::losses::{self, Loss};
use muster_membership_model::model::Model;
use muster_membership_model::moves::Settings;
use muster_membership_model::search::{Bounds, search};
use muster_membership_model::state::{Places, State};
use muster_membership_model::{From, explain, starts, walk};

/// How many searches run at a time. The largest need several GB each.
const THREADS: usize = 2;

const PLAIN: Settings = Settings {
    seats: 2,
    health: HealthRule::Quorum,
    places: Places::One,
    operator: true,
    stale_reads: false,
    etcd_defects: false,
    bug: None,
};

/// The search behind one row.
enum Search {
    /// Every state within the bounds.
    Exhaustive {
        from: From,
        faults: u8,
        scalings: u8,
        fair_run_every: usize,
    },
    /// Every state after one seat's loss, with orders to replace its member.
    Orders {
        loss: Loss,
        seat: u8,
        faults: u8,
        orders: u8,
    },
    /// A random walk.
    Walk { steps: usize, seed: u64 },
}

struct Line {
    settings: Settings,
    search: Search,
}

impl Line {
    fn exhaustive(settings: Settings, from: From, faults: u8, scalings: u8, fair_run_every: usize) -> Self {
        let search = Search::Exhaustive {
            from,
            faults,
            scalings,
            fair_run_every,
        };
        Self { settings, search }
    }

    fn orders(settings: Settings, loss: Loss, seat: u8, faults: u8, orders: u8) -> Self {
        let search = Search::Orders {
            loss,
            seat,
            faults,
            orders,
        };
        Self { settings, search }
    }

    fn walk(settings: Settings, steps: usize, seed: u64) -> Self {
        let search = Search::Walk { steps, seed };
        Self { settings, search }
    }

    fn name(&self) -> String {
        let Settings {
            seats,
            health,
            places,
            operator,
            stale_reads,
            etcd_defects,
            ..
        } = self.settings;
        let mut name = match self.search {
            Search::Exhaustive {
                from, faults, scalings, ..
            } => {
                let from = match from {
                    From::Unborn => ", unborn",
                    From::Rest => ", from rest",
                    From::All => "",
                };
                format!("seats {seats}, faults {faults}, scalings {scalings}{from}")
            }
            Search::Orders {
                loss,
                seat,
                faults,
                orders,
            } => format!("seats {seats}, faults {faults}, orders {orders}, seat {seat}: {loss:?}"),
            Search::Walk { seed, .. } => format!("seats {seats}, at random, seed {seed}"),
        };
        if health == HealthRule::Every {
            name += ", old health rule";
        }
        name += match places {
            Places::One => "",
            Places::Several => ", several learners",
            Places::Mixed => ", mixed places",
        };
        if !operator {
            name += ", no operator";
        }
        if stale_reads {
            name += ", stale reads";
        }
        if etcd_defects {
            name += ", etcd defects";
        }
        name
    }
}

fn lines() -> Vec<Line> {
    let seats = |seats| Settings { seats, ..PLAIN };
    let old = |settings| Settings {
        health: HealthRule::Every,
        ..settings
    };
    let alone = |settings| Settings {
        operator: false,
        ..settings
    };
    let stale = |settings| Settings {
        stale_reads: true,
        ..settings
    };
    let several = |settings| Settings {
        places: Places::Several,
        ..settings
    };
    let mixed = |settings| Settings {
        places: Places::Mixed,
        ..settings
    };
    let defects = |settings| Settings {
        etcd_defects: true,
        ..settings
    };
    // The longest come first, so that both threads finish at about the same time. With three seats, the old health rule
    // permits the same changes as the new one, so only a walk with five has it.
    let mut lines = vec![
        Line::exhaustive(several(seats(3)), From::Rest, 1, 1, 10),
        Line::exhaustive(stale(seats(2)), From::All, 2, 1, 100),
        Line::exhaustive(seats(3), From::Rest, 1, 1, 10),
        Line::exhaustive(mixed(seats(3)), From::Rest, 1, 1, 10),
        Line::exhaustive(seats(3), From::All, 1, 0, 10),
        Line::exhaustive(alone(seats(3)), From::All, 1, 0, 10),
        Line::exhaustive(seats(3), From::Rest, 2, 0, 10),
        Line::exhaustive(alone(seats(3)), From::Rest, 2, 0, 10),
        Line::exhaustive(several(seats(3)), From::All, 0, 1, 10),
        Line::exhaustive(seats(3), From::All, 0, 1, 10),
        Line::exhaustive(mixed(seats(3)), From::All, 0, 1, 10),
        Line::exhaustive(seats(2), From::All, 2, 1, 10),
        Line::exhaustive(alone(seats(2)), From::All, 2, 1, 10),
        Line::exhaustive(stale(seats(2)), From::All, 1, 1, 1),
        Line::exhaustive(defects(seats(2)), From::All, 1, 1, 1),
        Line::exhaustive(seats(1), From::All, 4, 3, 1),
    ];
    for seed in 1..=3 {
        lines.push(Line::walk(stale(seats(5)), 2_000_000, seed));
    }
    lines.push(Line::walk(old(stale(seats(5))), 2_000_000, 4));
    lines.push(Line::walk(alone(seats(5)), 2_000_000, 5));
    lines.push(Line::walk(stale(seats(3)), 2_000_000, 6));
    lines.push(Line::walk(several(stale(seats(5))), 2_000_000, 7));
    lines.push(Line::walk(mixed(seats(5)), 2_000_000, 8));
    lines.push(Line::walk(defects(seats(5)), 2_000_000, 9));
    lines
}

fn lines_with_orders() -> Vec<Line> {
    let three = Settings { seats: 3, ..PLAIN };
    let stale = Settings {
        stale_reads: true,
        ..three
    };
    vec![
        Line::orders(stale, Loss::NodeDown, 2, 0, 1),
        Line::orders(three, Loss::NodeDown, 0, 1, 1),
        Line::orders(three, Loss::NodeDown, 2, 1, 2),
        Line::orders(three, Loss::NodeCutOff, 0, 1, 1),
        Line::orders(three, Loss::ApiCutOff, 2, 1, 1),
        Line::orders(three, Loss::Joining, 2, 1, 1),
    ]
}

/// Runs all searches, or `only_orders`, and prints a row after each. True if one failed or was incomplete.
pub(crate) fn print(only_orders: bool) -> bool {
    let mut lines = if only_orders { vec![] } else { lines() };
    lines.extend(lines_with_orders());
    println!("| what is searched | states | moves | fair runs | of these excused | time | result |");
    println!("|---|--:|--:|--:|--:|--:|---|");
    let began = Instant::now();
    let next = AtomicUsize::new(0);
    let wrong = AtomicBool::new(false);
    let work = || {
        while let Some(line) = lines.get(next.fetch_add(1, Relaxed)) {
            wrong.fetch_or(search_line(line), Relaxed);
        }
    };
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(work);
        }
    });
    println!("\n{:.0} s in all", began.elapsed().as_secs_f64());
    wrong.into_inner()
}

fn search_line(line: &Line) -> bool {
    let began = Instant::now();
    let mut model = Model::new(line.settings);
    let exhaust = |model: &mut Model, starts: &[State], fair_run_every| {
        let bounds = Bounds {
            states: 200_000_000,
            fair_run_every,
        };
        let found = search(model, starts, bounds);
        let excused = found.excused.values().sum::<usize>();
        let result = if found.complete { "complete" } else { "cut off" };
        (
            found.states.to_string(),
            found.moves,
            found.fair_runs,
            excused,
            result,
            found.trace,
        )
    };
    let (states, moves, runs, excused, result, trace) = match line.search {
        Search::Exhaustive {
            from,
            faults,
            scalings,
            fair_run_every,
        } => {
            let starts = starts(&mut model, from, faults, scalings);
            exhaust(&mut model, &starts, fair_run_every)
        }
        Search::Orders {
            loss,
            seat,
            faults,
            orders,
        } => {
            let start = losses::start(&mut model, loss, seat, faults, orders);
            exhaust(&mut model, &[start], 10)
        }
        Search::Walk { steps, seed } => {
            let walked = walk::walk(&mut model, steps, seed);
            let runs = walked.converged + walked.excused;
            ("-".to_owned(), walked.moves, runs, walked.excused, "done", walked.trace)
        }
    };
    println!(
        "| {} | {states} | {moves} | {runs} | {excused} | {:.0} s | {} |",
        line.name(),
        began.elapsed().as_secs_f64(),
        if trace.is_some() { "BROKEN" } else { result },
    );
    if let Some(trace) = &trace {
        println!("\n{}", explain::trace(&mut model, trace));
    }
    trace.is_some() || result == "cut off"
}
