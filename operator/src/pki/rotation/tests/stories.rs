//! Runs the scenarios in `../golden/*.txt`. Each has events, and below each event what the operator does until it
//! waits.
//!
//! ```text
//! # A sentence for the reader.
//! a person asks for another authority
//!   0:00 makes authority 2, which is trusted from now on
//!   pods 0, 1, 2: trust in 1; certificates of 1 until 1:00; to be replaced
//!   waits for the pods, until 0:00:30
//! ```
//!
//! `events` defines the event syntax. CAs are numbered, and times are on the operator's clock since the cluster was
//! created. Certificates are valid for 1 h, so the grace period is 20 min, and CAs are valid for 10 h. The kubelet
//! updates mounted Secrets as time passes. `UPDATE_GOLDEN=1 cargo test -p muster-operator --lib stories` rewrites the
//! files with the current behavior, for review as a diff.

use std::fmt::Write;
use std::fs;
use std::path::Path;

use super::world::{Event, World};
use crate::pki::rotation::*;

const PODS: usize = 3;

/// Parses a scenario line into events.
fn events(line: &str) -> Option<Vec<Event>> {
    let certificate = |name: &str| Certificate::ALL.iter().position(|it| it.folder() == name);
    let words: Vec<&str> = line.split(' ').collect();
    Some(match words[..] {
        ["a", "person", "asks", "for", "another", "authority"] => vec![Event::Ask],
        ["the", "pods", "are", "replaced"] => (0..PODS).map(Event::Replace).collect(),
        ["pod", pod, "is", "replaced"] => vec![Event::Replace(pod.parse().ok()?)],
        ["all", "pods", "end"] => vec![Event::Stop],
        ["the", "pods", "start"] => vec![Event::Start(PODS)],
        ["the", "Secret", "of", "the", "authority", "is", "deleted"] => vec![Event::LoseAuthority],
        ["the", "certificate", name, "is", "deleted"] => vec![Event::LoseLeaf(certificate(name)?)],
        ["the", "clock", "is", "an", "hour", "ahead"] => vec![Event::Ahead(60)],
        ["the", "clock", "is", "right", "again"] => vec![Event::Ahead(0)],
        ["without", "the", "operator,", minutes, "min", "pass"] => vec![Event::Minutes(minutes.parse().ok()?)],
        _ => return None,
    })
}

/// A running scenario and its output so far.
struct Telling {
    world: World,
    /// The time of the operator's next check.
    next_check: Timestamp,
    /// The certificates that are stuck.
    stuck: Vec<Certificate>,
    /// The pods' state as it was last printed.
    pods: String,
    text: String,
}

impl Telling {
    fn new() -> Self {
        let world = World::new(PODS);
        let mut telling = Self {
            next_check: world.now,
            stuck: Vec::new(),
            pods: String::new(),
            text: String::new(),
            world,
        };
        telling.reconcile();
        telling.pods = telling.pods();
        telling
    }

    /// Runs one scenario line and prints the result.
    fn tell(&mut self, line: &str) -> Option<()> {
        let minutes = line.strip_prefix("after ").and_then(|line| line.strip_suffix(" min"));
        if let Some(minutes) = minutes {
            let end = later(self.world.now, Duration::from_secs(60 * minutes.parse::<u64>().ok()?));
            while self.next_check < end {
                self.world.pass(self.next_check);
                self.reconcile();
            }
            self.world.pass(end);
            self.reconcile();
        } else {
            for event in events(line)? {
                self.world.happen(event);
                self.reconcile();
            }
        }
        let pods = self.pods();
        if pods != self.pods {
            self.text.push_str(&pods);
            self.pods = pods;
        }
        self.line(&format!("{}, until {}", self.pause(), clock(self.next_check)));
        Some(())
    }

    /// What the operator is waiting for.
    fn pause(&self) -> String {
        let seen = &self.world.seen;
        match &seen.next {
            _ if !self.stuck.is_empty() => {
                let stuck = names(&self.stuck);
                format!("waits for a person, since nobody whom the pods trust can sign {stuck}")
            }
            Some(_) if seen.pods == Pods::Behind => "waits for the pods".into(),
            Some(next) => format!("waits for clients to trust authority {}", next.id),
            None if seen.trusted.len() > 1 => "waits for clients to take their new certificates".into(),
            None => "rests".into(),
        }
    }

    fn line(&mut self, line: &str) {
        writeln!(self.text, "  {line}").expect("a text takes lines");
    }

    /// Applies and prints steps until nothing more is due.
    fn reconcile(&mut self) {
        loop {
            let step = self.world.step();
            let at = clock(self.world.now);
            let newest = |authority: &Option<Authority>| authority.as_ref().map_or(String::new(), |it| it.id.clone());
            let (signer, next) = (newest(&self.world.seen.signer), newest(&self.world.seen.next));
            match step.change {
                Change::Keep => {}
                Change::Found => self.line(&format!("{at} makes authority {signer}, and trusts no other")),
                Change::Prepare => self.line(&format!("{at} makes authority {next}, which is trusted from now on")),
                Change::Promote => self.line(&format!("{at} authority {signer} takes over")),
                Change::Retire => self.line(&format!("{at} trusts authority {signer} alone")),
            }
            if !step.issue.is_empty() {
                self.line(&format!("{at} authority {signer} signs {}", names(&step.issue)));
            } else if step.change == Change::Keep {
                assert!(step.next_check > self.world.now, "it would look all the time");
                (self.next_check, self.stuck) = (step.next_check, step.stuck);
                break;
            }
        }
        if !self.world.members_can_talk() {
            let at = clock(self.world.now);
            self.line(&format!("{at} MEMBERS REFUSE EACH OTHER"));
        }
    }

    /// Describes the pods, with one line for each distinct state.
    fn pods(&self) -> String {
        let mut alike: Vec<(String, Vec<String>)> = Vec::new();
        for (at, pod) in self.world.pods.iter().enumerate() {
            let trusts: Vec<&str> = pod.trusts.iter().map(String::as_str).collect();
            let (trusts, shows, until) = (trusts.join(", "), &pod.shows, clock(pod.until));
            let mut state = format!("trust in {trusts}; certificates of {shows} until {until}");
            if self.world.is_outdated(pod) {
                state.push_str("; to be replaced");
            }
            match alike.iter_mut().find(|(known, _)| *known == state) {
                Some((_, pods)) => pods.push(at.to_string()),
                None => alike.push((state, vec![at.to_string()])),
            }
        }
        let line = |(state, pods): &(String, Vec<String>)| {
            let noun = if pods.len() == 1 { "pod" } else { "pods" };
            format!("  {noun} {}: {state}\n", pods.join(", "))
        };
        alike.iter().map(line).collect()
    }
}

fn names(certificates: &[Certificate]) -> String {
    let names: Vec<&str> = certificates.iter().map(|it| it.folder()).collect();
    names.join(", ")
}

/// The hours, minutes and, if there are any, seconds since the cluster began.
fn clock(time: Timestamp) -> String {
    let seconds = time.as_second();
    let (hours, minutes, seconds) = (seconds / 3600, seconds / 60 % 60, seconds % 60);
    match seconds {
        0 => format!("{hours}:{minutes:02}"),
        _ => format!("{hours}:{minutes:02}:{seconds:02}"),
    }
}

/// Reruns a scenario and returns its text with the current output.
fn retell(text: &str) -> Result<String, String> {
    let mut telling = Telling::new();
    for line in text.lines().filter(|line| !line.starts_with("  ")) {
        telling.text.push_str(line);
        telling.text.push('\n');
        if !line.is_empty() && !line.starts_with('#') {
            telling.tell(line).ok_or_else(|| format!("`{line}` is no event"))?;
        }
    }
    Ok(telling.text)
}

#[test]
fn every_story_goes_as_written() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/pki/rotation/golden");
    let mut wrong = vec![];
    for entry in fs::read_dir(folder).expect("the folder of stories") {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        let text = fs::read_to_string(&path).unwrap();
        let now = retell(&text).unwrap_or_else(|why| panic!("{name}: {why}"));
        if now == text {
            continue;
        }
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            fs::write(&path, now).unwrap();
            continue;
        }
        let same = text.lines().zip(now.lines()).take_while(|(was, is)| was == is).count();
        let [was, is] = [&text, &now].map(|text| text.lines().nth(same).unwrap_or_default());
        wrong.push(format!("{name}:{}\n  written: {was}\n  decided: {is}", same + 1));
    }
    assert!(
        wrong.is_empty(),
        "it goes otherwise than written (UPDATE_GOLDEN=1 rewrites the files):\n{}",
        wrong.join("\n")
    );
}
