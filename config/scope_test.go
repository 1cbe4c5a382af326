package config

import (
	"strings"
	"testing"
)

// scopeOf lists the filters and scope settings that differ from the defaults.
func scopeOf(t *testing.T, sources Sources) string {
	t.Helper()
	c, err := loadAndValidate(sources)
	if err != nil {
		return err.Error()
	}
	var got []string
	for _, key := range append(c.nonDefault(filterSettings), c.nonDefault(scopeSettings)...) {
		got = append(got, strings.TrimPrefix(key, "scope.")+"="+valueOf(c, key))
	}
	return strings.Join(got, " ")
}

func TestScopeDefaultsInAPod(t *testing.T) {
	const pod, scope = "POD_IP=10.0.0.1 POD_NAME=app-0 ", "LSO_EXPORTER_SCOPE_"
	for _, c := range []struct {
		sidecar           bool
		environment, want string
	}{
		{true, pod, "kind=auto host=10.0.0.1 pod=app-0"},
		{true, "POD_IP=10.0.0.1", "kind=auto host=10.0.0.1"},
		{true, pod + scope + "HOST= " + scope + "POD=", "kind=auto"},
		{true, pod + scope + "TRANSACTIONAL_IDS=app-.*", "kind=auto host=10.0.0.1 pod=app-0 transactional_ids=app-.*"},
		{true, pod + scope + "KIND=auto " + scope + "CLIENT_ID=app", "kind=auto host=10.0.0.1 client_id=app pod=app-0"},
		// A kind, host or client ID keeps the meaning that it had before auto existed.
		{true, pod + scope + "KIND=assigned", "kind=assigned host=10.0.0.1"},
		{true, pod + scope + "HOST=10.0.0.2", "kind=assigned host=10.0.0.2"},
		{true, pod + scope + "CLIENT_ID=app", "kind=assigned host=10.0.0.1 client_id=app"},
		{true, pod + scope + "KIND=assigned " + scope + "CLIENT_ID=app", "kind=assigned host=10.0.0.1 client_id=app"},
		{true, pod + scope + "HOST= " + scope + "CLIENT_ID=app", "kind=assigned client_id=app"},
		{true, pod + scope + "KIND=all", ""},
		{true, pod + scope + "KIND=transactional-id " + scope + "TRANSACTIONAL_IDS=app", "kind=transactional-id transactional_ids=app"},
		// So do other manifests, and processes outside a pod.
		{true, "POD_IP=10.0.0.1 " + scope + "KIND=assigned " + scope + "CLIENT_ID=app", "kind=assigned client_id=app"},
		{true, "", ""},
		{false, pod, ""},
		{false, pod + scope + "KIND=assigned " + scope + "CLIENT_ID=app", "kind=assigned client_id=app"},
		// Other commands accept the sidecar's settings.
		{false, pod + scope + "KIND=assigned", "kind=assigned host=10.0.0.1"},
		{false, pod + scope + "TRANSACTIONAL_IDS=app", "kind=auto host=10.0.0.1 pod=app-0 transactional_ids=app"},

		{true, "POD_IP=pod", `environment: invalid POD_IP "pod": must be an IP address, such as 10.1.2.3`},
		{true, pod + scope + "KIND=all " + scope + "POD=app-0", `environment: invalid LSO_EXPORTER_SCOPE_KIND "all": must be auto when scope.pod is set`},
	} {
		flags := parsed(t, "--kafka.brokers=kafka:9092")
		flags.Sidecar = c.sidecar
		if got := scopeOf(t, Sources{Flags: flags, Environment: strings.Fields(c.environment)}); got != c.want {
			t.Errorf("sidecar %v, %s\ngot  %s\nwant %s", c.sidecar, c.environment, got, c.want)
		}
	}
}

func TestNamesFromClientProperties(t *testing.T) {
	const brokers = "bootstrap.servers=kafka:9092\n"
	for _, c := range []struct{ file, flag, want string }{
		{"group.id=a.b", "--scope.kind=auto", `groups.include=a\.b kind=auto`},
		{"transactional.id=t \nclient.id=c", "--scope.kind=auto", `kind=auto client_id=c(?:-\d+|-StreamThread-.*)? transactional_ids=t`},
		{"transactional.id=t", "--scope.kind=auto --no-collector.transactions", "kind=auto"},
		{"group.id=${env:GROUP}\nclient.id=", "--scope.kind=auto", "kind=auto"},
		{"group.id=g\ntransactional.id=t", "--scope.kind=auto --topics.include=orders", "topics.include=orders kind=auto"},
		{"group.id=g\nclient.id=c", "--scope.kind=assigned --scope.host=10.0.0.1", "kind=assigned host=10.0.0.1"},
		{"group.id=g\nclient.id=c", "", ""},
	} {
		if got := scopeOf(t, clientSources(t, brokers+c.file, strings.Fields(c.flag)...)); got != c.want {
			t.Errorf("%q with %s\ngot  %s\nwant %s", c.file, c.flag, got, c.want)
		}
	}
	streams, err := loadAndValidate(clientSources(t, brokers+"application.id=app\ngroup.id=g", "--scope.kind=auto"))
	if err != nil || !streams.Groups.Match("app") || !streams.Groups.Match("g") {
		t.Fatalf("groups %v, %v", streams.Groups.Include, err)
	}
	for id, want := range map[string]bool{"app-0f8fad5b-d9cb-469f-a165-70867728950e-1": true, "app-0_12": true, "app-other-0_12": false} {
		if streams.Scope.TransactionalIDs.MatchString(id) != want {
			t.Errorf("%s: want match %v", id, want)
		}
	}
}
