//! Parses the values of the notation.

use std::collections::BTreeMap;

use muster_membership::LimitGap;
use muster_membership::*;

use super::START;

pub(super) fn url(seat: Option<Seat>, member: u64) -> String {
    match seat {
        Some(Seat(i)) => format!("http://c-{i}.c-peer:2380"),
        None => format!("http://other-{member:x}:2380"),
    }
}

pub(super) fn no_answer<T>() -> Reading<T> {
    unread(Unread::Silent)
}

pub(super) fn unread<T>(cause: Unread) -> Reading<T> {
    let mut reading = Reading::default();
    reading.fail(START, cause);
    reading
}

pub(super) fn reading<T>(value: &str, parse: impl Fn(&str) -> Result<T, String>) -> Result<Reading<T>, String> {
    Ok(match value.split_once(' ').unwrap_or((value, "")) {
        ("no", "answer") => no_answer(),
        ("refused", words) => unread(Unread::Refused(words.into())),
        ("unreadable", words) => unread(Unread::Unreadable(words.into())),
        ("unknown", "") => Reading::default(),
        _ => Reading::saw(START, parse(value)?),
    })
}

pub(super) fn number<T: std::str::FromStr>(text: &str) -> Result<T, String> {
    text.parse().map_err(|_| format!("`{text}` is not a number"))
}

pub(super) fn id(text: &str) -> Result<u64, String> {
    u64::from_str_radix(text, 16).map_err(|_| format!("`{text}` is not an ID"))
}

pub(super) fn since(text: &str, now: Time) -> Result<Time, String> {
    let seconds = text.strip_prefix("for ").and_then(|text| text.strip_suffix('s'));
    let seconds: u64 = number(seconds.ok_or("for 6s")?)?;
    Ok(Time(now.0 - 1000 * seconds))
}

pub(super) fn identity(text: &str) -> Result<Identity, String> {
    let (member, cluster) = text
        .split_once('@')
        .ok_or_else(|| format!("`{text}` is not member@cluster"))?;
    Ok(Identity {
        member: MemberId(id(member)?),
        cluster: ClusterId(id(cluster)?),
    })
}

pub(super) fn launcher(value: &str) -> Result<Launcher, String> {
    Ok(match value {
        "absent" => Launcher::Absent,
        "blocked" => Launcher::Blocked,
        "awaits a plan" => Launcher::AwaitingPlan { corrupt: false },
        "awaits a plan, corrupt" => Launcher::AwaitingPlan { corrupt: true },
        "runs" => Launcher::Running,
        _ => match value.strip_prefix("lock fails ") {
            Some(why) => Launcher::LockFails { why: why.into() },
            None => return Err(format!("etcd cannot be `{value}`")),
        },
    })
}

pub(super) fn disk(value: &str) -> Result<Disk, String> {
    let mut disk = Disk::default();
    for word in value.split(", ") {
        match word.split_once(' ').unwrap_or((word, "")) {
            ("empty", _) => {}
            ("wal", "seen") => disk.wal_seen = true,
            ("wal", who) => disk.wal = Some(identity(who)?),
            ("join", who) => disk.join = Some(identity(who)?),
            ("tombstone", who) => disk.tombstone = Some(identity(who)?),
            ("late", "entries") => disk.late_entries = true,
            ("leftovers", _) => disk.leftovers = true,
            ("nameless", _) => disk.nameless = true,
            ("once", name) => disk.former_name = Some(name.into()),
            ("foreign", _) => disk.foreign = true,
            ("revision", revision) => disk.revision = number(revision)?,
            ("another's", _) => disk.of_another = true,
            ("token", "key") => disk.own_token_key = true,
            ("claims", cluster) => disk.claimed = Some(ClusterId(id(cluster)?)),
            ("snapshot", whose) => disk.snapshot = whose.strip_prefix("for ").map(str::to_owned),
            ("preparation", state) => disk.rollback.preparation = super::rollback::preparation(state)?,
            ("log", to) => disk.rollback.last_index = number(to.trim_start_matches("to "))?,
            ("held", _) => disk.rollback.held = true,
            (how @ ("staging" | "staged"), request) => {
                (disk.rollback.staging, disk.rollback.staged) = (Some(request.into()), how == "staged");
            }
            (which @ ("same" | "other"), "members") => disk.rollback.reconfigured = Some(which == "other"),
            ("corrupt", "before") => disk.corrupt_before = true,
            ("unreadable", _) => disk.unreadable = Some("the volume cannot be read: input/output error".into()),
            _ => return Err(format!("a volume cannot hold `{word}`")),
        }
    }
    Ok(disk)
}

pub(super) fn workload(value: &str) -> Result<Workload, String> {
    Ok(match value {
        "missing" => Workload::Missing,
        "not mine" => Workload::NotMine,
        "deleting" => Workload::Deleting,
        _ => Workload::Wants(Wanted(number(
            value
                .strip_prefix("wants ")
                .ok_or_else(|| format!("a StatefulSet is not `{value}`"))?,
        )?)),
    })
}

pub(super) fn order(value: &str) -> Result<Option<Order>, String> {
    match value.split(' ').collect::<Vec<_>>()[..] {
        ["none"] => Ok(None),
        [seat, member, text] => Ok(Some(Order {
            seat: Seat(number(seat)?),
            member: MemberId(id(member)?),
            text: text.into(),
        })),
        _ => Err("order: seat member text".into()),
    }
}

pub(super) fn record(value: &str) -> Result<Option<Birth>, String> {
    if value == "none" {
        return Ok(None);
    }
    let mut birth = Birth {
        of_here: true,
        ..Birth::default()
    };
    for word in value.split(", ") {
        match word.split_once(' ').unwrap_or((word, "")) {
            ("unclaimed", _) => {}
            ("claimed", cluster) => {
                birth.phase = BirthPhase::Claimed;
                birth.cluster = if cluster.is_empty() {
                    None
                } else {
                    Some(ClusterId(id(cluster)?))
                };
            }
            ("formed", cluster) => {
                birth.phase = BirthPhase::Formed;
                birth.cluster = Some(ClusterId(id(cluster)?));
            }
            ("from", "elsewhere") => birth.of_here = false,
            ("from", snapshot) => birth.snapshot = Some(snapshot.to_owned()),
            ("restore", snapshot) => birth.restore = Some(snapshot.to_owned()),
            ("attested", _) => birth.no_older_volumes = true,
            ("by", who) => {
                let (seat, volume) = who.split_once('/').ok_or("by seat/volume")?;
                let volume = Some(volume.to_owned()).filter(|volume| volume != "none");
                birth.founder = Some(("t".into(), Seat(number(seat)?), volume));
            }
            ("copied", _) => birth.provenance = Provenance::Copied,
            ("unmarked", _) => birth.provenance = Provenance::Unmarked,
            ("checks", "store") => birth.checks_store = true,
            ("begun", _) => birth.begun = true,
            ("adopts", _) => birth.adopts = true,
            ("joins", url) => birth.joins.push(url.to_owned()),
            ("recover", outage) => birth.recover = Some(outage.to_owned()),
            ("after", cluster) => birth.predecessors.push(ClusterId(id(cluster)?)),
            ("abandoned", cluster) => birth.abandoned = Some(ClusterId(id(cluster)?)),
            _ => return Err(format!("a record does not say `{word}`")),
        }
    }
    Ok(Some(birth))
}

pub(super) fn store_listing(value: &str) -> Result<Option<StoreListing>, String> {
    Ok(Some(match value.split_once(' ').unwrap_or((value, "")) {
        ("empty", _) => StoreListing::Empty,
        ("holds", cluster) => StoreListing::Holds(ClusterId(id(cluster)?), "a snapshot".into()),
        ("fails", cause) => StoreListing::Failed(cause.into()),
        _ => return Err(format!("a store is not `{value}`")),
    }))
}

pub(super) fn status(value: &str) -> Result<EtcdStatus, String> {
    let (first, _) = value.split_once([' ', ',']).unwrap_or((value, ""));
    let identity = identity(first)?;
    let mut status = EtcdStatus {
        identity,
        leader: None,
        learner: false,
        applied: 100,
    };
    for word in value[first.len()..].split([' ', ',']).filter(|word| !word.is_empty()) {
        match word {
            "leads" => status.leader = Some(identity.member),
            "learner" => status.learner = true,
            "leader" | "applied" => {}
            _ => {
                let before = &value[..value.find(&format!(" {word}")).unwrap_or(0)];
                if before.ends_with("leader") {
                    status.leader = Some(MemberId(id(word)?));
                } else if before.ends_with("applied") {
                    status.applied = number(word)?;
                } else {
                    return Err(format!("a Status does not say `{word}`"));
                }
            }
        }
    }
    Ok(status)
}

fn report(has_data: bool) -> AgentReport {
    AgentReport {
        has_data,
        join_attempts: 1,
        learner_places: 1,
        ..AgentReport::default()
    }
}

pub(super) fn peer(value: &str) -> Result<Peer, String> {
    let mut peer = Peer {
        terminating: false,
        etcd: no_answer(),
        agent: no_answer(),
    };
    let (mut etcd, mut agent) = (vec![], None);
    for word in value.split(", ") {
        match word {
            "silent" => {}
            "ending" => peer.terminating = true,
            "agent empty" | "agent data" => agent = Some(report(word == "agent data")),
            _ if word.starts_with("foreign ") => {
                agent.get_or_insert_with(|| report(true)).foreign_revision = Some(number(&word["foreign ".len()..])?);
            }
            _ if word.starts_with("up ") => {
                agent.get_or_insert_with(|| report(true)).uptime_seconds = Some(number(&word["up ".len()..])?);
            }
            _ if word.starts_with("holds ") => {
                agent.get_or_insert_with(|| report(true)).cluster = Some(ClusterId(id(&word["holds ".len()..])?));
            }
            _ if word.starts_with("revision ") => {
                agent.get_or_insert_with(|| report(true)).revision = number(&word["revision ".len()..])?;
            }
            "serves" => agent.get_or_insert_with(|| report(true)).service = Service::Serving,
            "starts" => agent.get_or_insert_with(|| report(true)).service = Service::Starting,
            "awaits its turn" => agent.get_or_insert_with(|| report(true)).stop = Stop::AwaitsTurn,
            "claims its turn" => agent.get_or_insert_with(|| report(true)).stop = Stop::Imminent,
            "busy" => agent.get_or_insert_with(|| report(true)).busy = true,
            "its own" => agent.get_or_insert_with(|| report(true)).offers_own_data = true,
            "unverified" => agent.get_or_insert_with(|| report(true)).unverified = true,
            "outvoted" => agent.get_or_insert_with(|| report(true)).outvoted = true,
            "slow disk" => agent.get_or_insert_with(|| report(true)).slow_disk = true,
            "agent cut off" => {
                agent = Some(AgentReport {
                    cut_off: true,
                    ..report(true)
                });
            }
            "of 3.6" | "goes back to 3.5" => {
                let report = agent.get_or_insert_with(|| report(true));
                report.learner_places = LEARNER_PLACES;
                (report.beyond_3_5, report.downgrades) = (word == "of 3.6", word == "goes back to 3.5");
            }
            _ => match (word.strip_prefix("agent data "), word.strip_prefix("learner number ")) {
                (Some(bytes), _) => {
                    agent = Some(AgentReport {
                        snapshot_bytes: number(bytes)?,
                        ..report(true)
                    });
                }
                (_, Some(attempts)) => agent.get_or_insert_with(|| report(true)).join_attempts = number(attempts)?,
                _ => etcd.push(word),
            },
        }
    }
    if let Some(report) = agent {
        peer.agent = Reading::saw(START, report);
    }
    if !etcd.is_empty() {
        peer.etcd = Reading::saw(START, status(&etcd.join(", "))?);
    }
    Ok(peer)
}

pub(super) fn list(value: &str) -> Result<MemberList, String> {
    let (cluster, members) = value.split_once(':').ok_or("list: cluster: members")?;
    let mut list = MemberList {
        cluster: ClusterId(id(cluster)?),
        members: BTreeMap::new(),
    };
    for entry in members.split(',').map(str::trim).filter(|entry| !entry.is_empty()) {
        let mut words = entry.split(' ');
        let seat = words.next().unwrap_or_default();
        let member = id(words.next().ok_or("seat member …")?)?;
        let seat = if seat == "other" {
            None
        } else {
            Some(Seat(number(seat)?))
        };
        let words: Vec<_> = words.collect();
        let name = if words.contains(&"unstarted") {
            String::new()
        } else {
            seat.map_or_else(|| "other".into(), |seat| format!("c-{}", seat.0))
        };
        list.members.insert(
            MemberId(member),
            Member {
                seat,
                name,
                peer_urls: vec![url(seat, member)],
                learner: words.contains(&"learner"),
            },
        );
    }
    Ok(list)
}

pub(super) fn published(value: &str) -> Result<Option<Published>, String> {
    let version = "7".to_owned();
    Ok(match value {
        "none" => None,
        "nothing" => Some(Published {
            version,
            leader: None,
            list: None,
        }),
        _ => {
            let (leader, members) = value.split_once(' ').ok_or("published: leader list")?;
            let list = list(members)?;
            let leader = list.members.get(&MemberId(id(leader)?)).map(|m| m.name.clone());
            Some(Published {
                version,
                leader,
                list: Some(list),
            })
        }
    })
}

/// The external cluster's version and this seat's. The former is supported unless the line says otherwise.
pub(super) fn version_gap(value: &str) -> Option<VersionGap> {
    let (there, here) = value.split_once(" there, ")?;
    let (there, supported) = match there.strip_suffix(" (unsupported)") {
        Some(there) => (there, false),
        None => (there, true),
    };
    Some(VersionGap {
        there: there.to_owned(),
        here: here.strip_suffix(" here")?.to_owned(),
        fitting: supported.then(|| there.to_owned()),
    })
}

/// A limit that is too low: `quota`, for which a sufficient value is known, or `transactions`.
pub(super) fn limit_gap(value: &str) -> Option<LimitGap> {
    let (flag, here, needed) = match value {
        "quota" => ("--quota-backend-bytes", 8_000_000, Some(15_000_000)),
        "transactions" => ("--max-txn-ops", 128, None),
        _ => return None,
    };
    Some(LimitGap { flag, here, needed })
}

/// The last action that failed, and its error message.
pub(super) fn setback(value: &str) -> Result<Option<(Action, String)>, String> {
    let (step, words) = value.split_once(' ').unwrap_or((value, ""));
    let action = match step {
        "none" => return Ok(None),
        "claim" => Action::ClaimBirth {
            token: "before".into(),
            cluster: ClusterId(0xc0),
        },
        "record" => Action::MarkFormed,
        "prune" => Action::PruneArchives,
        "archive" => Action::Archive(ArchiveReason::Removed),
        _ => return Err(format!("a setback is not of `{step}`")),
    };
    Ok(Some((action, words.into())))
}

/// Failed starts of etcd in a row, and the time since the last one.
pub(super) fn failed_starts(value: &str, now: Time) -> Result<Option<FailedStarts>, String> {
    if value == "none" {
        return Ok(None);
    }
    let parts: Vec<_> = value.splitn(4, ' ').collect();
    let [count, "for", seconds, words] = parts[..] else {
        return Err("failed starts: count for 2s words".into());
    };
    Ok(Some(FailedStarts {
        error: words.into(),
        count: number(count)?,
        last: since(&format!("for {seconds}"), now)?,
    }))
}

/// The first run of etcd as a learner.
pub(super) fn first_start(value: &str, now: Time) -> Result<Option<FirstStart>, String> {
    if value == "none" {
        return Ok(None);
    }
    Ok(Some(FirstStart {
        at: since(value.trim_end_matches(", stalled"), now)?,
        stalled: value.ends_with(", stalled"),
    }))
}

/// True if no Service sends clients to this pod any more.
pub(super) fn clients(value: &str) -> Result<bool, String> {
    match value {
        "come" => Ok(false),
        "gone" => Ok(true),
        _ => Err(format!("clients do not `{value}`")),
    }
}

/// The cluster ID in the EtcdCluster's status.
pub(super) fn status_cluster(value: &str) -> Result<Option<ClusterId>, String> {
    match value {
        "none" => Ok(None),
        cluster => id(cluster).map(|cluster| Some(ClusterId(cluster))),
    }
}

/// The pod's entry in the EndpointSlices.
pub(super) fn endpoint(value: &str) -> Result<Endpoint, String> {
    Ok(match value {
        "published" => Endpoint::Published,
        _ => Endpoint::Unpublished,
    })
}
