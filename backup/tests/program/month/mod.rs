//! `make bench-month`: the archiver and restores with a generated store, in which each request takes 30 ms.
//!
//! Each benchmark prints its figures beside their goals, and fails if it misses one.

mod archiver;
mod disk;
mod segments;
mod store;

/// The figures of one benchmark.
#[derive(Default)]
struct Report {
    missed: Vec<String>,
}

impl Report {
    fn note(what: &str, value: f64) {
        println!("{what:70} {value:10.2}");
    }

    fn at_most(&mut self, what: &str, value: f64, goal: f64) {
        println!("{what:70} {value:10.2}   goal: at most {goal:.2}");
        if value > goal {
            self.missed.push(what.to_owned());
        }
    }

    fn conclude(self) {
        assert!(self.missed.is_empty(), "missed: {:#?}", self.missed);
    }
}
