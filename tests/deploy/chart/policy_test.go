package chart

// The etcd chart's NetworkPolicy admits everybody only to an etcd that protects itself, or on request.

import (
	"strings"
	"testing"
)

const etcdPolicy = "NetworkPolicy ns/shop-etcd-members"

// clientSources returns whom the policy admits to the client port alone: "null" means everybody, and "" that there is no policy.
func clientSources(t *testing.T, settings string) string {
	t.Helper()
	rules, _ := get(etcdObjects(t, strings.Fields(settings)...)[etcdPolicy], "spec.ingress").([]any)
	for _, rule := range rules {
		if asJSON(rule.(tree)["ports"]) == `[{"port":2379,"protocol":"TCP"}]` {
			return asJSON(rule.(tree)["from"])
		}
	}
	return ""
}

func TestAnOpenEtcdGetsAPolicyForEverybodyOnlyOnRequest(t *testing.T) {
	for settings, expected := range map[string]string{
		"":                                 "",
		"networkPolicy.allowExternal=true": "null",
		password:                           "null",
		"tls.mode=CertManager":             "null",
		password + " networkPolicy.enabled=false": "",
	} {
		equal(t, settings, clientSources(t, settings), expected)
	}
}

func TestBitnamisValuesChooseTheClientsAndTheHooksStayAdmitted(t *testing.T) {
	const chosen = "networkPolicy.allowExternal=false networkPolicy.ingressNSMatchLabels.team=a networkPolicy.ingressNSPodMatchLabels.tier=1"
	const clients = `[{"podSelector":{"matchLabels":{"shop-etcd-client":"true"}}},` +
		`{"namespaceSelector":{"matchLabels":{"team":"a"}},"podSelector":{"matchLabels":{"tier":"1"}}}`
	const hooks = `{"podSelector":{"matchLabels":{"app.kubernetes.io/name":"muster-etcd-hook","etcd.etcd.io/made-for":"shop-etcd"}}}`
	equal(t, "the policy", clientSources(t, chosen), clients+","+hooks+"]")
	cluster := etcdObjects(t, strings.Fields(chosen+" handOver=true")...)["EtcdCluster ns/shop-etcd"]
	equal(t, "clientsFrom", asJSON(get(cluster, "spec.network.clientsFrom")), clients+"]")
}

func TestTheCheckLooksForAPolicyOnlyIfTheReleaseWouldDropItUnasked(t *testing.T) {
	for settings, expected := range map[string]bool{"": true, "networkPolicy.enabled=false": false, password: false} {
		found := etcdObjects(t, strings.Fields(settings)...)
		equal(t, settings, strings.Contains(asJSON(found["Job ns/shop-etcd-check"]), "MUSTER_DROPS_POLICY"), expected)
		equal(t, settings, strings.Contains(asJSON(found["Role ns/shop-etcd-check"]), "networkpolicies"), expected)
	}
}
