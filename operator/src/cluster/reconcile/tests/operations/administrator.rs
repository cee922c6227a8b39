//! Starts operations, and runs the commands that the conditions offer. It knows nothing but their messages.

use kube::ResourceExt;
use muster_api::Reason;
use muster_api::crd::tls::{PlaintextClients, TlsMode};
use muster_api::gate::Act;
use muster_api::protocol::orders::replacement::{Order, REPLACE};
use muster_api::protocol::rollback::order::ROLLBACK;
use muster_api::protocol::workload::RESTARTED_AT;
use muster_api::reasons::cure::{Installer, Site, Step};

use super::settings::is_wrong;
use super::world::{World, names};
use crate::cluster::plan::copies;
use crate::cluster::precedence::Operation;

/// The word that follows `start` in `text`.
fn after<'a>(text: &'a str, start: &str) -> Option<&'a str> {
    text.split_once(start)?.1.split([' ', '`', '"']).next()
}

fn offers(text: &str, step: &Step) -> bool {
    let site = Site {
        installer: Installer::Operator,
        namespace: "ns",
        name: "db",
    };
    step.command(site).is_some_and(|command| text.contains(&command))
}

/// The first seat that `text` offers to replace.
fn seat_to_replace(text: &str) -> Option<u32> {
    let mut offers = text.split("kubectl muster replace db ").skip(1);
    let named = after(text, "kubectl muster replace db db-").and_then(|seat| seat.parse().ok());
    named.or_else(|| offers.find_map(|rest| after(rest, "")?.parse().ok()))
}

impl World {
    pub(super) fn start(&mut self, operation: Operation) {
        let serial = self.next_serial();
        let spec = &mut self.observed.cluster.spec;
        match operation {
            Operation::ScaleUp => spec.size = self.awake + 2,
            Operation::ScaleDown => spec.size = if self.awake == 5 { 3 } else { self.awake - 1 },
            Operation::Hibernation => spec.size = 0,
            Operation::Rollout => spec.etcd_options = vec![format!("--max-txn-ops={}", 200 + serial)],
            Operation::TlsSwitch => {
                let tls = spec.tls.as_mut().unwrap();
                match tls.plaintext_clients {
                    PlaintextClients::Refused => tls.plaintext_clients = PlaintextClients::Accepted,
                    PlaintextClients::Accepted => {
                        *tls = Default::default();
                        tls.mode = TlsMode::Disabled;
                    }
                }
            }
            Operation::CaRotation => self.bundles.1 += 2,
            Operation::VolumeGrowth => spec.storage.size = Some(format!("{}Gi", 100 + serial)),
            Operation::VersionChange => spec.version = Some("3.7.3".into()),
            Operation::Downgrade if spec.version.as_deref() == Some("3.7.3") => spec.version = Some("3.6.16".into()),
            Operation::Downgrade => spec.version = Some("3.5.35".into()),
            // The plugin may refuse, and then changes nothing.
            Operation::Replacement => _ = self.replace(1),
            Operation::Rollback => {
                let (id, now) = (self.observed.published().cluster_id, self.now);
                let order = id.map(|id| format!("cluster={id},to={serial},ordered={now}"));
                let annotations = self.observed.cluster.annotations_mut();
                annotations.extend(order.map(|order| (ROLLBACK.to_owned(), order)));
            }
            // The spec has these from the start.
            Operation::Restore | Operation::Migration => {}
            Operation::UpgradeBackup | Operation::Healing | Operation::Recovery => panic!("{operation:?}"),
        }
        if self.observed.cluster.spec.size > 0 {
            self.awake = self.observed.cluster.spec.size;
        }
    }

    pub(super) fn wake(&mut self) {
        self.observed.cluster.spec.size = self.awake;
    }

    /// Runs the command that the status offers, or reverts a spec that it calls invalid.
    pub(super) fn follow_advice(&mut self) -> Result<(), String> {
        let text = self.messages();
        let version = after(&text, r#"{"spec":{"version":""#).or(after(&text, "set spec.version to "));
        let command = if self.status().reason.as_deref() == Some(Reason::InvalidSpec.name()) {
            self.observed.cluster.spec = self.accepted.clone();
            self.awake = Some(self.accepted.size).filter(|size| *size > 0).unwrap_or(self.awake);
            "revert the spec".to_owned()
        } else if let Some(size) = after(
            &text,
            "Cancel it with `kubectl --namespace ns scale etcdcluster.etcd.etcd.io db --replicas=",
        ) {
            self.awake = size.parse().unwrap();
            self.wake();
            format!("scale to {size}")
        } else if text.contains("raise spec.storage.quota") && !text.contains("volumes waits until") {
            self.observed.cluster.spec.storage.quota = Some("4Gi".into());
            "raise the quota".to_owned()
        } else if text.contains("First bring back") {
            self.lost_nodes.clear();
            self.observed.pods.retain(|pod| pod.node.is_some());
            "repair the node".to_owned()
        } else if offers(&text, &Step::Restart) {
            self.restart();
            "restart".to_owned()
        } else if let Some(seat) = seat_to_replace(&text) {
            self.replace(seat)?;
            format!("replace {seat}")
        } else if let Some(node) = after(&text, "kubectl delete node ") {
            self.delete_node(node);
            format!("delete {node}")
        } else if let Some(version) = version {
            self.observed.cluster.spec.version = Some(version.trim_end_matches('.').to_owned());
            format!("set spec.version to {version}")
        } else if text.contains("exceeded quota") && self.etcd.alarm.is_none() {
            self.most_pods = u32::MAX;
            "raise the ResourceQuota".to_owned()
        } else if let Some(size) = (0..9).find(|size| offers(&text, &Step::Scale(*size))) {
            self.observed.cluster.spec.size = size as i32;
            format!("scale to {size} for now")
        } else {
            return Err("no message has a command".into());
        };
        if self.commands.iter().filter(|earlier| **earlier == command).count() > 1 {
            return Err(format!("`{command}` does not help"));
        }
        self.commands.push(command);
        Ok(())
    }

    /// What `kubectl rollout restart` does.
    fn restart(&mut self) {
        let set = self.observed.set.as_mut().unwrap();
        let metadata = set.spec.as_mut().unwrap().template.metadata.get_or_insert_default();
        let annotations = metadata.annotations.get_or_insert_default();
        annotations.insert(RESTARTED_AT.into(), self.now.to_string());
        *set.metadata.generation.as_mut().unwrap() += 1;
    }

    /// Has the operator recreate a StatefulSet whose PVC template has gained or lost a mistake.
    fn renew_claim_template(&mut self) {
        if is_wrong(&self.observed.cluster.spec.storage) != self.claim_symptom().is_some() {
            self.observed.set = None;
            self.reconcile();
        }
    }

    fn delete_seat(&mut self, seat: u32) {
        self.renew_claim_template();
        self.observed
            .pvcs
            .iter_mut()
            .for_each(|pvc| pvc.deleted |= pvc.seat == seat);
        self.delete_pod(seat);
    }

    fn delete_node(&mut self, node: &str) {
        self.observed.pods.retain(|pod| pod.node.as_deref() != Some(node));
    }

    /// What `kubectl muster replace` does, with the deletion of a lost node that it asks for.
    fn replace(&mut self, seat: u32) -> Result<(), String> {
        let status = self.observed.published();
        let copies = copies::of(&self.observed, &status);
        if copies.is_vacant(seat) {
            copies.permit(Act::Replace(seat)).map_err(|hold| copies.cause(&hold))?;
            self.delete_seat(seat);
            return Ok(());
        }
        let pod = self.pod(seat).cloned().ok_or("no pod")?;
        let is_settled = self.observed.pods.iter().all(|pod| pod.ready);
        if self
            .is_sound(seat)
            .unwrap_or(!self.others_are_live(seat) || (pod.ready && !is_settled))
        {
            return Err("the plugin refuses, because another member is down".into());
        }
        let entry = |seat| status.seats.iter().find(|entry| entry.name == names().pod(seat));
        let mut members = status.members.iter();
        let member = members.find(|member| member.name == pod.name).map(|member| member.id);
        let pvc = self.observed.pvcs.iter().find(|pvc| pvc.seat == seat).ok_or("no PVC")?;
        let revision = |name: &str| self.pod(names().seat_of_pod(name)?)?.revision.as_ref();
        let mut wanted = 0..self.observed.cluster.spec.size as u32;
        let all_follow = wanted.all(|seat| status.has_supported_agent(&names().pod(seat), revision));
        let member = member.or_else(|| entry(seat)?.member_id);
        let member = member.filter(|_| !self.has_node(&pod) && all_follow && pvc.used_by.is_some());
        let order = member.map(|member| Order {
            seat,
            member,
            pvc_uid: pvc.uid.clone(),
            token: format!("manual-{}", self.now),
        });
        let act = order.as_ref().map_or(Act::Replace(seat), |_| Act::OrderRemoval(seat));
        // The plugin asks etcd, and gives the gate the answer in place of a pod's readiness.
        let mut asked = self.observed.clone();
        for pod in &mut asked.pods {
            pod.ready = self.is_sound(pod.seat).unwrap_or(pod.ready);
        }
        let copies = copies::of(&asked, &status);
        copies.permit(act).map_err(|hold| copies.cause(&hold))?;
        if let Some(order) = order {
            self.annotate(REPLACE, Some(order.to_string()));
            return Ok(());
        }
        self.delete_seat(seat);
        if let Some(node) = pod.node.as_ref().filter(|_| !self.has_node(&pod)) {
            self.delete_node(node);
        }
        Ok(())
    }
}
