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

func TestAdviceForAPasswordWithoutTheSwitchKeepsWhatBitnamiDid(t *testing.T) {
	const off, on = "turn create or enabled off", "have neither"
	for rbac, words := range map[string]string{
		"create: false, rootPassword: open-sesame":                          off,
		"enabled: false, existingSecret: s, allowNoneAuthentication: false": off,
		"rootPassword: open-sesame, allowNoneAuthentication: false":         on,
	} {
		values := "auth: {rbac: {" + rbac + "}}"
		volumes := volumesOf(t, accepted(t, parse(t, values), "--set", advised(t, values, words)))
		equal(t, "authentication with "+rbac, strings.Contains(volumes, "muster-password"), words == on)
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
	_, manifest := afterOneRound(t, parse(t, "auth: {client: {secureTransport: true, enableAuthentication: true}}"))
	contains(t, volumesOf(t, manifest), "muster-tls")
	refusals, _ := inParent(t, parse(t, `extraEnvVars: [{name: ETCD_CLIENT_CERT_AUTH, value: "true"}]`))
	contains(t, refusals, "use etcd.tls.mode")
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
