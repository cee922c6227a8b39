package chart

// The etcd chart's advice never changes who can log in, and its upgrade check gets the new pods' password.

import (
	"strings"
	"testing"
)

// advised returns the settings that the refusal of some values quotes after these words.
func advised(t *testing.T, values, words string) string {
	t.Helper()
	refusals, _ := inParent(t, parse(t, values))
	settings := captures(words+"[^`]*`--set (\\S+)`", refusals)
	unconditional := captures(`(?m)^REFUSED: .* set (\S+=\S+)$`, refusals)
	if len(settings) != 1 || len(unconditional) > 0 || strings.Contains(refusals, "open-sesame") {
		t.Fatalf("%s: %.600s", values, refusals)
	}
	return settings[0]
}

func volumesOf(t *testing.T, manifest string) string {
	t.Helper()
	return asJSON(get(parseObjects(t, manifest)[etcdSet], "spec.template.spec.volumes"))
}

// protection returns what the members of a manifest demand of their clients.
func protection(t *testing.T, manifest string) []string {
	t.Helper()
	return captures(`"name":"muster-(password|tls)"`, volumesOf(t, manifest))
}

func TestAnOpenClusterIsAChoiceAndEachLineOfTheRefusalMakesOne(t *testing.T) {
	for _, values := range []string{"{}", "auth: {rbac: {create: null}}", "auth: {enabled: false}", "auth: {rbac: {allowNoneAuthentication: true}}"} {
		refusal, err := asWritten(t, parse(t, values))
		lines := captures(`(?m)^  --set (\S+?=(?:".*"|\S+))`, refusal)
		if err == nil || len(lines) != 3 {
			t.Fatalf("%s: %.600s", values, refusal)
		}
		for at, expected := range [][]string{{"tls"}, {"password"}, nil} {
			manifest, _ := asWritten(t, parse(t, values), "--set", lines[at])
			equal(t, values+" with "+lines[at], protection(t, manifest[strings.Index(manifest, "---\n"):]), expected)
		}
	}
}

func TestARefusalFirstOffersTheFormerValuesAndNeverANewPassword(t *testing.T) {
	const secret = "--set etcd.auth.rbac.existingSecret=shop-etcd"
	for values, choices := range map[string][]string{
		"{}":                           {"--set etcd.tls.mode=CertManager", secret, "--set etcd.auth.rbac.create=false"},
		"auth: {rbac: {create: true}}": {secret},
	} {
		// Without lookup, an upgrade that has dropped its values looks like an install, which has no flag for them.
		for flag, former := range map[string]string{
			"--is-upgrade":       "--reset-then-reuse-values",
			"--is-upgrade=false": "Pass them all again.",
		} {
			refusal, _ := asWritten(t, parse(t, values), flag)
			if strings.Contains(refusal, "openssl") || strings.Contains(refusal, "rootPassword") {
				t.Fatalf("%s: %.900s", values, refusal)
			}
			equal(t, values+" "+flag, captures(`(?m)^  (--.*?|Pass.*)(?:    #|$)`, refusal), append([]string{former}, choices...))
		}
	}
}

func TestARefusalDoesNotLookLikeAFailedTest(t *testing.T) {
	refusal, _ := asWritten(t, tree{})
	contains(t, refusal, "templates/validate-values.yaml")
}

func TestARestoreGetsThePasswordOnlyWithoutTLS(t *testing.T) {
	const restore = " startFromSnapshot.enabled=true startFromSnapshot.existingClaim=saved"
	for settings, expected := range map[string]bool{password: true, password + " tls.mode=CertManager": false} {
		objects := etcdObjects(t, strings.Fields(settings+restore)...)
		job := asJSON(objects[restoreJob(objects, "Job ns/shop-etcd-restore-digest")])
		contains(t, job, "--to=")
		equal(t, settings, strings.Contains(job, "/etc/muster/root/etcd-root-password"), expected)
	}
}

func TestEverySpellingOfTheChoiceCounts(t *testing.T) {
	for values, expected := range map[string][]string{
		"{rbac: {create: false}}":        nil,
		"{rbac: {enabled: \"False\"}}":   nil,
		"false":                          nil,
		"{rbac: {rootPassword: \"no\"}}": {"password"},
		"{rbac: {existingSecret: s}}":    {"password"},
		"{rbac: {create: false, enabled: true, existingSecret: s}}": {"password"},
	} {
		equal(t, values, protection(t, accepted(t, parse(t, "auth: "+values))), expected)
	}
}

func TestAValueThatAsksForProtectionInVainIsRefused(t *testing.T) {
	for _, auth := range []string{
		"enabled: true, rootPassword: open-sesame",
		"enabled: true, rootPassword: open-sesame, rbac: {create: false}",
		"existingSecret: s, rbac: {enabled: false}",
		"rbac: {create: false, rootPassword: open-sesame}",
		"rbac: {create: false, password: open-sesame}",
		"rbac: {enabled: false, existingSecret: s, allowNoneAuthentication: false}",
	} {
		values := "auth: {" + auth + "}"
		manifest := accepted(t, parse(t, values), "--set", advised(t, values, "To keep etcd open"))
		equal(t, values, protection(t, manifest), []string(nil))
	}
	for _, path := range []string{"auth.tls.enabled", "auth.client.useAutoTLS", "auth.peer.existingSecret"} {
		_, manifest := afterOneRound(t, nested(tree{"auth.rbac.create": false, path: true}))
		equal(t, path, protection(t, manifest), []string{"tls"})
	}
}

func TestAdviceForAPasswordInAVariableKeepsIt(t *testing.T) {
	for source, expected := range map[string]string{
		"value: open-sesame":                           `"path":"password"}],"name":"shop-etcd"`,
		"valueFrom: {secretKeyRef: {name: s, key: k}}": `{"key":"k","path":"password"}],"name":"s"`,
	} {
		settings := advised(t, "extraEnvVars: [{name: ETCD_ROOT_PASSWORD, "+source+"}]", "To keep that password")
		contains(t, volumesOf(t, accepted(t, tree{}, "--set", settings)), expected)
	}
}

func TestAdviceForClientCertificatesKeepsThem(t *testing.T) {
	_, manifest := afterOneRound(t, parse(t, "auth: {rbac: {create: false}, client: {secureTransport: true, enableAuthentication: true}}"))
	contains(t, volumesOf(t, manifest), "muster-tls")
	refusals, _ := inParent(t, parse(t, `extraEnvVars: [{name: ETCD_CLIENT_CERT_AUTH, value: "true"}]`))
	contains(t, refusals, "use etcd.tls.mode")
}

func TestWhoeverBringsCertificatesIsLedToTheirCA(t *testing.T) {
	for _, auth := range []string{
		"client: {secureTransport: true, enableAuthentication: true, existingSecret: own, certFilename: a.pem}",
		"peer: {secureTransport: true, useAutoTLS: true}, client: {secureTransport: true, existingSecret: own}",
		"tls: {enabled: true, existingSecret: own}",
	} {
		refusals, manifest := afterOneRound(t, parse(t, "auth: {"+auth+"}"))
		contains(t, volumesOf(t, manifest), `"name":"shop-etcd-server"`)
		// The parent may mount that Secret, and read those files.
		if strings.Contains(manifest, "cert-manager.io") || len(captures(`(CertManager|(client|tls)\.existingSecret=|Filename=)`, refusals)) > 0 {
			t.Errorf("%s: %s", auth, refusals)
		}
	}
}

func TestAParentsCertificateMustBeFromTheCAOfTheRelease(t *testing.T) {
	const values = "{auth: {client: {existingSecret: own}}, tls: {mode: CertManager}}"
	kept := accepted(t, parse(t, values), "--set", advised(t, values, "To keep your certificates"))
	contains(t, volumesOf(t, kept), `"name":"shop-etcd-server"`)
	settings := advised(t, values, "To give the parent")
	issued := parseObjects(t, accepted(t, parse(t, values), "--set", settings))["Certificate ns/shop-etcd-client-issued"]
	contains(t, settings, "existingSecret="+get(issued, "spec.secretName").(string))
}

func TestTheNamesOfCertificateFilesPassWithoutTLS(t *testing.T) {
	for _, group := range []string{"client", "peer"} {
		values := "auth: {rbac: {create: false}, " + group + ": {certFilename: tls.crt, certKeyFilename: tls.key, caFilename: ca.crt}}"
		equal(t, group, captures("WARNING: (.*)", accepted(t, parse(t, values))), []string(nil))
	}
}

func TestAnAdoptionWithoutAPasswordGetsAWarning(t *testing.T) {
	contains(t, accepted(t, tree{"adoptVolumes": true}), "WARNING: etcd.adoptVolumes keeps the data's root password")
}

func TestTheServiceAccountIsCreatedAnywayUnlessAnotherIsNamed(t *testing.T) {
	contains(t, accepted(t, parse(t, "serviceAccount: {create: false}")), "WARNING: etcd.serviceAccount.create is ignored")
	refusals, _ := afterOneRound(t, parse(t, "serviceAccount: {create: false, name: own}"))
	contains(t, refusals, "serviceAccount.name")
}

func TestTheCheckMayReadASecretOnlyForAMove(t *testing.T) {
	const existing = "auth.rbac.create=true auth.rbac.existingSecret=s"
	for settings, expected := range map[string]bool{password: false, "adoptVolumes=true": true, "bitnamiLabels=true": true, existing: true} {
		role := etcdObjects(t, strings.Fields(settings)...)["Role ns/shop-etcd-check"]
		equal(t, "permission with "+settings, strings.Contains(asJSON(role), "secrets"), expected)
	}
}

func TestTheCheckMountsTheNewPasswordButStartsWithoutIt(t *testing.T) {
	for settings, expected := range map[string]string{
		password: `"password"}],"name":"shop-etcd-check","optional":true`,
		"auth.rbac.create=true auth.rbac.existingSecret=s":       `"password"}],"name":"s","optional":true`,
		password + " tls.mode=CertManager tls.issuerRef.name=ca": `{"optional":true,"secretName":"shop-etcd-agent-issued"}`,
	} {
		job := etcdObjects(t, strings.Fields(settings)...)["Job ns/shop-etcd-check"]
		contains(t, asJSON(get(job, "spec.template.spec.volumes")), expected)
	}
}

func TestNoValueOfBitnamisTurnsClientCertificatesOff(t *testing.T) {
	const values = "{auth: {rbac: {rootPassword: a}, client: {secureTransport: true, enableAuthentication: false}}, tls: {mode: CertManager}}"
	manifest := accepted(t, parse(t, values))
	contains(t, manifest, "WARNING: etcd demands a certificate from every client")
	if strings.Contains(manifest, "IGNORE_CLIENT_CERTIFICATES") {
		t.Error("etcd would ask for no certificate")
	}
}
