//! The policies during a rollback.

use super::*;

#[test]
fn the_job_of_a_rollback_passes() {
    let job = json!(crate::cluster::plan::rollback::tests::job());
    assert_eq!(created("jobs", &job), [""; 0]);
}

#[test]
fn the_operator_cannot_write_the_order_of_a_rollback() {
    let cluster = |metadata: Value| json!({ "metadata": metadata, "spec": { "size": 3 } });
    let ordered = |order: &str| cluster(json!({ "annotations": { ROLLBACK: order } }));
    let none = cluster(json!({}));
    assert_eq!(written(&named("clusters"), &ordered("a"), &ordered("a")), [""; 0]);
    for (old, new) in [
        (&none, &ordered("a")),
        (&ordered("a"), &ordered("b")),
        (&ordered("a"), &none),
    ] {
        let said = written(&named("clusters"), old, new);
        assert!(said.len() == 1 && said[0].contains("rollback"), "{said:?}");
    }
}
