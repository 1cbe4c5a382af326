package secured

import (
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/lso-exporter/lso-exporter/test/internal/daemon"
)

const rejected = "configuration rejected"

func TestSidecarWaitsForAValidConfiguration(t *testing.T) {
	w := onSimulator(t)
	file := w.write(t, "sidecar.yml", "topics: {include: '*'}\nlog: {level: loud}")
	s := serve(t, nil, "--sidecar", "--bootstrap-server", w.address["LOGIN"], "--config.file", file, "--reload.interval=20ms", "--sweep.interval=2s")
	alive, _ := s.get("/healthz")
	ready, _ := s.get("/readyz")
	if alive != http.StatusOK || ready != http.StatusServiceUnavailable || s.sample("lso_exporter_config_last_reload_successful") != "0" {
		t.Errorf("/healthz %d, /readyz %d\n%s", alive, ready, s.pages())
	}
	w.write(t, "sidecar.yml", "kafka: {command_config: '{dir}/late.properties'}")
	s.until("the missing Secret is logged", func() bool { return strings.Contains(s.Output(), "late.properties: cannot be read") })
	before := len(s.Output())
	w.write(t, "late.properties", w.scramProperties(w.secrets["scram"]))
	s.until("it listens again", func() bool { return listening.MatchString(s.Output()[before:]) })
	s.url = "http://" + listening.FindStringSubmatch(s.Output()[before:])[1]
	s.until("topic orders is seen", func() bool { return s.sample(seen) == "0" })
	if n := strings.Count(s.Output(), rejected); n != 2 || s.sample("lso_exporter_config_last_reload_successful") != "1" {
		t.Errorf("two errors were logged %d times\n%s", n, s.Output())
	}
}

func TestSidecarSurvivesAnInvalidCommandLine(t *testing.T) {
	for _, argument := range []string{"--no-such-flag", "--web.config.file=/dev/zero", "--config.file=missing"} {
		s := serve(t, nil, argument, "--sidecar")
		if !strings.Contains(s.Output(), rejected) || s.sample(`lso_exporter_config_last_reload_successful`) != "0" {
			t.Errorf("%s:\n%s%s", argument, s.Output(), s.pages())
		}
	}
}

// kustomize leaves a reference to a ConfigMap of another namespace unresolved.
func TestSidecarWithoutSettingsNamesItsConfigMap(t *testing.T) {
	const hint = "check that the ConfigMap in its envFrom exists"
	for variable, want := range map[string]bool{"LSO_EXPORTER_SERVICE_HOST=10.0.0.1": true, "LSO_EXPORTER_GROUPS_INCLUDE=billing": false} {
		s := serve(t, []string{variable}, "--sidecar")
		if log := s.Output(); !strings.Contains(log, rejected) || strings.Contains(log, hint) != want {
			t.Errorf("%s:\n%s", variable, log)
		}
	}
}

func TestSidecarWaitsForItsPort(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	cmd := command(t, t.Context(), nil, "--sidecar", "--bootstrap-server", onSimulator(t).seed, "--reload.interval=20ms", "--web.listen-address", taken.Addr().String())
	s := &served{Process: daemon.Start(t, cmd), t: t}
	s.until("the conflict is logged", func() bool { return strings.Contains(s.Output(), "address already in use") })
	taken.Close()
	s.until("it starts", func() bool { return strings.Contains(s.Output(), "starting") })
}
