//! The policy for Deployments.

use super::*;
use crate::backup::tests::archiver;

#[test]
fn the_operator_has_no_deployment_but_an_archiver() {
    let own = json!(archiver());
    assert_eq!(written(&named("archivers"), &own, &Value::Null), [""; 0]);
    for (path, value) in [
        ("/metadata/name", json!("shop")),
        ("/spec/selector/matchLabels", json!({ "app": "shop" })),
    ] {
        let mut other = own.clone();
        *other.pointer_mut(path).unwrap() = value;
        for (old, new) in [(&Value::Null, &other), (&other, &own), (&other, &Value::Null)] {
            let said = written(&named("archivers"), old, new);
            assert!(said.len() == 1 && said[0].contains("only Deployments"), "{said:?}");
        }
    }
    let mut many = own;
    many["spec"]["replicas"] = json!(2);
    let said = created("deployments", &many);
    assert!(said.len() == 1 && said[0].contains("one replica"), "{said:?}");
}
