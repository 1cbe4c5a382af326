//go:build linux

package frameworks

import (
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
)

// checkCommands runs the command of each firing alert in a shell, as it is printed. Each must
// report a problem, unless the alert's own has just ended.
func (s *site) checkCommands(prometheus string) {
	resp, err := http.Get("http://" + prometheus + "/api/v1/alerts")
	s.must(err)
	defer resp.Body.Close()
	var body struct {
		Data struct {
			Alerts []struct {
				State       string
				Annotations map[string]string
			}
		}
	}
	s.must(json.NewDecoder(resp.Body).Decode(&body))
	commands := make(map[string]string)
	for _, a := range body.Data.Alerts {
		if _, command, found := strings.Cut(a.Annotations["next_step"], "Run: "); found && a.State == "firing" {
			commands[command] = a.Annotations["summary"]
		}
	}
	if len(commands) == 0 {
		s.t.Error("no firing alert has a command")
	}
	var running sync.WaitGroup
	for command, summary := range commands {
		running.Go(func() {
			shell := exec.CommandContext(s.t.Context(), "sh", "-c", command)
			shell.Env = append(os.Environ(), "PATH="+s.dir+":"+os.Getenv("PATH"))
			output, _ := shell.CombinedOutput() // a report's status is its exit status
			s.t.Logf("%s\n$ %s\n%s", summary, command, output)
			if !strings.Contains(string(output), "HELD BACK: ") && !strings.Contains(string(output), "ended") {
				s.t.Errorf("the command of %q shows no problem", summary)
			}
		})
	}
	running.Wait()
}
