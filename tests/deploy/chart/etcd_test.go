package chart

import (
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

const (
	etcdChart = deploy + "/etcd-chart"
	etcdSet   = "StatefulSet ns/shop-etcd"
	open      = "--set=auth.rbac.create=false"
)

// subchart renders the release shop of the parent chart. Each setting is about the etcd chart.
func subchart(t *testing.T, settings ...string) (string, error) {
	t.Helper()
	arguments := []string{"template", "shop", "parent", "--namespace", "ns", "--kube-version", older}
	for _, setting := range settings {
		arguments = append(arguments, "--set", "etcd."+setting)
	}
	output, err := helm(t, arguments...)
	// Helm warns of the symbolic link to the chart.
	if _, manifest, found := strings.Cut(output, "---\n"); found && err == nil {
		output = manifest
	}
	return output, err
}

const (
	password     = "auth.rbac.create=true auth.rbac.rootPassword=open-sesame"
	passwordOnly = password + " tls.mode=CertManager tls.clientCertificates=Ignored"
	bucket       = "disasterRecovery.enabled=true disasterRecovery.url=s3://b/p"
)

func etcdObjects(t *testing.T, settings ...string) objects {
	t.Helper()
	output, err := subchart(t, settings...)
	if err != nil {
		t.Fatal(output)
	}
	return parseObjects(t, output)
}

func asJSON(value any) string {
	text, _ := json.Marshal(value)
	return string(text)
}

func TestEtcdChartPassesLint(t *testing.T) {
	if output, err := helm(t, "lint", "--strict", etcdChart, open); err != nil {
		t.Error(output)
	}
}

func TestEtcdChartHasThePodOfTheOperator(t *testing.T) {
	output, err := helm(t, "template", "etcd", etcdChart, "--namespace", "ns", "--kube-version", older, open)
	if err != nil {
		t.Fatal(output)
	}
	found := get(parseObjects(t, output)["StatefulSet ns/etcd"], "spec.template")
	expected := get(parseObjects(t, read(t, deploy+"/no-operator.yaml"))["StatefulSet /etcd"], "spec.template")
	agent := get(expected, "spec.initContainers").([]any)[0].(tree)
	agent["env"] = append(agent["env"].([]any), tree{"name": "MUSTER_PEER_SERVICE", "value": "etcd-headless"})
	equal(t, "template", found, expected)
}

func TestEtcdChartHasTheHostNamesThatParentsWrite(t *testing.T) {
	for name, settings := range map[string][]string{"shop-etcd": nil, "meta": {"fullnameOverride=meta"}} {
		found := etcdObjects(t, settings...)
		written := name + ".ns.svc.cluster.local:2379," + name + "-0." + name + "-headless.ns.svc.cluster.local:2379,"
		if endpoints := get(found["ConfigMap /parent"], "data.endpoints").(string); !strings.HasPrefix(endpoints, written) {
			t.Errorf("the parent writes %s", endpoints)
		}
		equal(t, "serviceName", get(found["StatefulSet ns/"+name], "spec.serviceName"), name+"-headless")
		equal(t, "clusterIP", get(found["Service ns/"+name+"-headless"], "spec.clusterIP"), "None")
		equal(t, "port", get(found["Service ns/"+name], "spec.ports.port"), 2379.0)
	}
}

func TestEtcdChartValuesReachTheObjects(t *testing.T) {
	const pod = "spec.template.spec."
	for _, it := range []struct{ settings, object, path, expected string }{
		{"", etcdSet, pod + "initContainers.env", `--auto-compaction-retention=1000000\",\"--quota-backend-bytes=67108864`},
		{"", etcdSet, pod + "containers.env", `[{"name":"GOGC","value":"80"},{"name":"NO_PROXY","value":"ns"}]`},
		{"", etcdSet, "metadata.annotations", `"etcd.etcd.io/early-compaction":"Enabled"`},
		{"", "ConfigMap ns/shop-etcd-birth", "metadata.annotations", `"helm.sh/resource-policy":"keep"`},
		{"", "ConfigMap ns/shop-etcd-birth", "metadata.annotations", `sync-options":"Prune=false"`},
		{"", "Service ns/shop-etcd", "spec.ports", `[{"appProtocol":"tcp","name":"client","port":2379}]`},
		{password, "Secret ns/shop-etcd", "data", `{"etcd-root-password":"b3Blbi1zZXNhbWU=","etcd-root-password-digest":`},
		{"auth.rbac.enabled=true auth.rbac.rootPassword=12345678", "Secret ns/shop-etcd", "data", `"MTIzNDU2Nzg="`},
		{"auth.rbac.create=true auth.rbac.existingSecret=s auth.rbac.existingSecretPasswordKey=k", etcdSet, pod + "volumes", `"k-previous"`},
		{bucket, "CronJob ns/shop-etcd-snapshotter", "spec.jobTemplate." + pod + "containers.args", `"--keep-last=48"`},
		{bucket + " global.imageRegistry=hub", "CronJob ns/shop-etcd-snapshotter", "spec.jobTemplate." + pod + "containers.image", `"hub/backup:`},
		{bucket + " startFromSnapshot.enabled=true", "ConfigMap ns/shop-etcd-birth", "data.restore", "startFromSnapshot"},
		{password + " handOver=true", "EtcdCluster ns/shop-etcd", "spec.auth", `"rootPasswordFrom":{"key":"etcd-root-password","name":"shop-etcd"}`},
		{passwordOnly + " handOver=true", "EtcdCluster ns/shop-etcd", "spec.tls.clientCertificates", `"Ignored"`},
		{passwordOnly, etcdSet, pod + "initContainers.env", "MUSTER_TLS_IGNORE_CLIENT_CERTIFICATES"},
		{passwordOnly, etcdSet, pod + "containers.env", "MUSTER_PASSWORD_FILE"},
		{passwordOnly + " " + bucket, "CronJob ns/shop-etcd-snapshotter", "spec.jobTemplate." + pod + "containers.args", "--password-file"},
		{"service.type=NodePort", "Service ns/shop-etcd", "spec.ports.nodePort", "31379"},
		{"service.ipFamilyPolicy=PreferDualStack", "Service ns/shop-etcd-headless", "spec.ipFamilyPolicy", "PreferDualStack"},
		{"persistence.enabled=false", etcdSet, pod + "volumes", `{"emptyDir":{},"name":"data"}`},
		{"persistence.enabled=false", "ConfigMap ns/shop-etcd-birth", "metadata.annotations", "null"},
		{"persistence.storageClass=-", etcdSet, "spec.volumeClaimTemplates.spec.storageClassName", `""`},
		{"pdb.minAvailable=51%", "PodDisruptionBudget ns/shop-etcd", "spec", `{"minAvailable":"51%",`},
		{"pdb.minAvailable=2 handOver=true", "PodDisruptionBudget ns/shop-etcd", "spec", `{"maxUnavailable":1,"selector"`},
		{"podAntiAffinityPreset=hard", etcdSet, pod + "affinity.podAntiAffinity", `"topologyKey":"kubernetes.io/hostname"`},
		{"podAntiAffinityPreset=", etcdSet, pod + "affinity", "null"},
		{"priorityClassName=high", etcdSet, pod + "priorityClassName", `"high"`},
		{"nodeSelector.disk=ssd", "Job ns/shop-etcd-check", pod + "nodeSelector", `{"disk":"ssd"}`},
		{"clusterDomain=corp.example", etcdSet, pod + "initContainers.env", `{"name":"MUSTER_DOMAIN","value":"corp.example"}`},
		{"logFormat=json", etcdSet, pod + "initContainers.env", `{"name":"MUSTER_LOG_FORMAT","value":"json"}`},
		{"logFormat=json", etcdSet, pod + "containers.env", `{"name":"MUSTER_LOG_FORMAT","value":"json"}`},
		{"logFormat=json", "Job ns/shop-etcd-check", pod + "containers.args", `"--log-format=json"`},
		{"logFormat=json handOver=true", "EtcdCluster ns/shop-etcd", "spec.logFormat", `"JSON"`},
		{"leaderChange=Assisted", etcdSet, "metadata.annotations", `"etcd.etcd.io/leader-change":"Assisted"`},
		{"leaderChange=Assisted handOver=true", "EtcdCluster ns/shop-etcd", "spec.leaderChange", `"Assisted"`},
		{"sickMemberPolicy=Report", etcdSet, "metadata.annotations", `"etcd.etcd.io/sick-member-policy":"Report"`},
		{"sickMemberPolicy=Report handOver=true", "EtcdCluster ns/shop-etcd", "spec.sickMemberPolicy", `"Report"`},
		{"handOver=true", "EtcdCluster ns/shop-etcd", "spec.sickMemberPolicy", "null"},
		{"podSecurityContext.enabled=false", etcdSet, pod + "securityContext.runAsUser", "null"},
		{"volumePermissions.enabled=true", etcdSet, pod + "initContainers.command", `"65532:65532"`},
		{"image.repository=vendor/etcd image.tag=3.5.25-r1", etcdSet, pod + "containers.image", `"vendor/etcd:3.5.25-r1"`},
		{"image.registry=docker.io image.repository=gcr.io/etcd-development/etcd", etcdSet, pod + "containers.image", `"gcr.io/etcd-d`},
		{"commonLabels.team=a", "Role ns/shop-etcd-agent", "metadata.labels.team", `"a"`},
		{"upgradeCheck.timeoutSeconds=60", "Job ns/shop-etcd-check", "spec.activeDeadlineSeconds", `330`},
		{"upgradeCheck.override=true", "Job ns/shop-etcd-check", "metadata.annotations", `"helm.sh/hook":"pre-rollback"`},
		{"metrics.podMonitor.enabled=true", "PodMonitor ns/shop-etcd", "spec.podMetricsEndpoints", `"muster-agent"`},
		{"tls.mode=Secrets tls.secretNames.server=a tls.secretNames.peer=b tls.secretNames.agent=c", etcdSet, pod + "volumes", `"name":"b"`},
		{"tls.mode=CertManager", "Certificate ns/shop-etcd-peer-issued", "spec.issuerRef.name", `"shop-etcd-root-ca"`},
		{"tls.mode=CertManager", "Certificate ns/shop-etcd-root-ca", "spec.privateKey.rotationPolicy", `"Never"`},
		{"tls.mode=CertManager", "Certificate ns/shop-etcd-root-ca", "metadata.annotations", `"helm.sh/resource-policy":"keep"`},
		{"tls.mode=CertManager handOver=true", "EtcdCluster ns/shop-etcd", "spec.tls.issuerRef", `{"name":"shop-etcd-root-ca"}`},
		{"tls.mode=CertManager tls.issuerRef.name=ca tls.dnsNames={a.example}", "Certificate ns/shop-etcd-server-issued", "spec.dnsNames", `"a.example"`},
	} {
		found := etcdObjects(t, strings.Fields(it.settings)...)[it.object]
		if text := asJSON(get(found, it.path)); found == nil || !strings.Contains(text, it.expected) {
			t.Errorf("with %q, %s of %s is %s", it.settings, it.path, it.object, text)
		}
	}
}

func TestEtcdChartAnnotatesOnlyTheSickMemberPolicyReportAndReplacesNoPods(t *testing.T) {
	pod := get(etcdObjects(t)[etcdSet], "spec.template")
	for policy, expected := range map[string]any{"Report": "Report", "Restart": nil, "": nil, "null": nil, "Report handOver=true": nil} {
		set := etcdObjects(t, strings.Fields("sickMemberPolicy="+policy)...)[etcdSet]
		equal(t, "annotation with "+policy, get(set, "metadata.annotations").(tree)["etcd.etcd.io/sick-member-policy"], expected)
		equal(t, "pod with "+policy, get(set, "spec.template"), pod)
	}
}

func TestEtcdChartKeepsEveryObjectAfterAHandover(t *testing.T) {
	for name, object := range etcdObjects(t, "handOver=true", "tls.mode=CertManager") {
		annotations := asJSON(get(object, "metadata.annotations"))
		if name != "ConfigMap /parent" && !strings.Contains(annotations, "helm.sh/hook") && !strings.Contains(annotations, "keep") {
			t.Errorf("Helm would delete %s", name)
		}
	}
}

func TestEtcdChartNamesTheAlternativeToWhatItCannotDo(t *testing.T) {
	for settings, expected := range map[string]string{
		"auth.rbac.create=true":                                                         "auth.rbac.existingSecret=shop-etcd",
		"auth.rbac.allowNoneAuthentication=false":                                       "set etcd.auth.rbac.create",
		"auth.rbac.rootPassword=a":                                                      "set etcd.auth.rbac.create=true",
		"tls.mode=CertManager tls.clientCertificates=Ignored":                           "full access without a password",
		password + " tls.clientCertificates=Ignored":                                    "no effect in plain text",
		password + " auth.client.secureTransport=true":                                  "--set etcd.tls.clientCertificates=Ignored",
		"agent.image.tag=0.5.9":                                                         "agent.image.tag=null",
		bucket + " disasterRecovery.image.tag=v0.4.0":                                   "disasterRecovery.image.tag=null",
		bucket + " handOver=true":                                                       "EtcdBackupSchedule",
		bucket + " disasterRecovery.url=file:///tmp":                                    "must begin with s3://",
		bucket + " disasterRecovery.cronjob.snapshotHistoryLimit=0":                     "1 or more",
		bucket + " startFromSnapshot.enabled=true adoptVolumes=true":                    "different data",
		bucket + " disasterRecovery.schedule=@daily":                                    "has no value schedule",
		bucket + " disasterRecovery.pvc.existingClaim=a":                                "both a url and a PVC",
		bucket + " startFromSnapshot.enabled=true startFromSnapshot.latestOf=a":         "NAMESPACE/NAME",
		bucket + " agent.image.repository=muster":                                       "where the backup image is",
		password + strings.Repeat("a", 72):                                              "72 bytes",
		"startFromSnapshot.enabled=true":                                                "needs a store",
		"auth.client.secureTransport=true":                                              "set etcd.tls.mode",
		"disasterRecovery.enabled=true":                                                 "needs a store",
		"sickMemberPolicy=Off":                                                          "Report",
		"service.port=2479":                                                             "set etcd.service.port=2379",
		"image.repository=bitnamilegacy/etcd image.tag=latest":                          "image.repository=etcd-development/etcd",
		"image.tag=3.5.25-r1":                                                           "image.tag=v3.6.18",
		"image.tag=v3.4.30":                                                             "from 3.5.11",
		"extraEnvVars[0].name=ETCD_INITIAL_CLUSTER_STATE":                               "the agent sets",
		"extraEnvVars[0].name=ETCD_ON_K8S":                                              "no flag --on-k8s",
		"etcdOptions={--force-new-cluster}":                                             "the agent sets",
		"replicaCount=10":                                                               "replicaCount",
		"tls.mode=Secrets":                                                              "set etcd.tls.secretNames.",
		"tls.mode=CertManager tls.issuerRef.kind=ClusterIssuer":                         "set etcd.tls.issuerRef.name",
		"tls.issuerRef.name=ca":                                                         "set etcd.tls.mode",
		"sidecars[0].name=agent":                                                        "Choose another name",
		"extraVolumes[0].name=data":                                                     "Choose another name",
		"extraVolumeMounts[0].name=a extraVolumeMounts[0].mountPath=/var/lib/etcd/data": "Choose another mountPath",
		"extraVolumeMounts[0].name=empty-dir":                                           "Add it to etcd.extraVolumes",
		"nodeSelector=ssd":                                                              "must be a YAML map",
		"image.tag=latest image.digest=sha256:0":                                        "etcd.image.digest=null",
		"networkPolicy.ingressNSMatchLabels.team=a":                                     "set etcd.networkPolicy.allowExternal=false",
		"networkPolicy.allowExternal=false networkPolicy.ingressNSPodMatchLabels.a=b":   "set etcd.networkPolicy.ingressNSMatchLabels.",
		"tls.enabled=true":                                                              "enabled",
		"fullnameOverride=" + strings.Repeat("a", 53):                                   "at most 52",
		"adoptVolumes=true persistence.enabled=false":                                   "persistence.enabled=true",
	} {
		output, err := subchart(t, strings.Fields(settings)...)
		if err == nil || !strings.Contains(output, expected) {
			t.Errorf("%s: %.500s", settings, output)
		}
		// Advice that ends in settings must work as it is printed.
		if advice := captures(`(?m)^REFUSED: .* set etcd\.(\S+=\S+)$`, output); len(advice) > 0 {
			if output, err := subchart(t, append(strings.Fields(settings), advice...)...); err != nil {
				t.Errorf("%s with %s: %.500s", settings, advice, output)
			}
		}
	}
}

func TestEtcdChartAcceptsAgentsFromTheMinimumVersion(t *testing.T) {
	for _, tag := range []string{"0.6.0", "0.10.1", "1.0.0", "nightly"} {
		contains(t, asJSON(etcdObjects(t, "agent.image.tag="+tag)[etcdSet]), "agent:"+tag)
	}
}

func TestThePasswordIsOnlyInSecrets(t *testing.T) {
	settings := strings.Fields(password + " " + bucket + " startFromSnapshot.enabled=true")
	before, after := etcdObjects(t, settings...), etcdObjects(t, append(settings, "auth.rbac.rootPassword=other")...)
	for name := range before {
		if differs := asJSON(before[name]) != asJSON(after[name]); differs != strings.HasPrefix(name, "Secret ") {
			t.Errorf("%s depends on the password: %t", name, differs)
		}
	}
}

func TestAParentsOwnHelperWinsOverTheFallback(t *testing.T) {
	files := fstest.MapFS{
		"Chart.yaml":          {Data: []byte(read(t, "parent/Chart.yaml"))},
		"templates/name.yaml": {Data: []byte(`secret: {{ include "common.names.fullname" .Subcharts.etcd }}`)},
	}
	for _, expected := range []string{"secret: shop-etcd", "secret: theirs"} {
		folder := t.TempDir()
		if err := errors.Join(os.CopyFS(folder, files), os.CopyFS(folder+"/charts/muster-etcd", os.DirFS(etcdChart))); err != nil {
			t.Fatal(err)
		}
		output, _ := helm(t, "template", "shop", folder, "--kube-version", older, "--show-only", "templates/name.yaml", "--set=etcd.auth.rbac.create=false")
		contains(t, output, expected)
		files["charts/z/Chart.yaml"] = &fstest.MapFile{Data: []byte("{apiVersion: v2, name: z, version: 1.0.0, type: library}")}
		files["charts/z/templates/lib/chart/_names.tpl"] = &fstest.MapFile{Data: []byte(`{{ define "common.names.fullname" }}theirs{{ end }}`)}
	}
}
