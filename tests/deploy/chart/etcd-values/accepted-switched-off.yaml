# Groups that a parent switches off as a whole.
auth: false
startFromSnapshot: "no"
disasterRecovery: {enabled: {}, pvc: none}
