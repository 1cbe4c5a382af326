//go:build linux

package image

import (
	"bufio"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// listening matches the log line that the exporter writes when it starts serving.
var listening = regexp.MustCompile(`Listening on address=(\S+)`)

// deadline is how long the exporter may take to listen and to see the cluster.
const deadline = 30 * time.Second

// checkRun runs the exporter of an unpacked image against a simulated cluster, with the privileges
// of a restricted pod.
func checkRun(t *testing.T, root string) {
	cluster, err := simbroker.Start(simbroker.Config{Brokers: 3, ListenAddress: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := cluster.Close(); err != nil {
			t.Error(err)
		}
	}()
	command := exec.Command("/lso-exporter", "serve", "--kafka.brokers="+strings.Join(cluster.Bootstrap(), ","),
		"--web.listen-address=127.0.0.1:0", "--sweep.interval=5s")
	command.Dir = "/"
	command.Env = []string{}
	stderr, err := command.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := contained(command, root); err != nil {
		t.Fatal(err)
	}
	stopped := false
	defer func() {
		if !stopped {
			_ = command.Process.Kill()
			_ = command.Wait()
		}
	}()

	// All of the log is read, as the exporter must not block on it.
	addresses := make(chan string, 1)
	go func() {
		defer close(addresses)
		for lines := bufio.NewScanner(stderr); lines.Scan(); {
			if m := listening.FindStringSubmatch(lines.Text()); m != nil {
				addresses <- m[1]
			}
		}
	}()
	var address string
	select {
	case address = <-addresses:
	case <-time.After(deadline):
	}
	if address == "" {
		t.Fatal("the exporter does not say where it listens")
	}

	checkProcess(t, command.Process.Pid)
	if status, body := get(t, address, "/healthz"); status != http.StatusOK {
		t.Errorf("/healthz: %d %s", status, body)
	}
	// The first sweep can time out on a busy machine.
	kit.AwaitText(t, deadline, 100*time.Millisecond, "\nlso_exporter_last_sweep_success 1\n", func() string {
		_, body := get(t, address, "/metrics")
		return body
	})
	if status, body := get(t, address, "/readyz"); status != http.StatusOK {
		t.Errorf("/readyz: %d %s", status, body)
	}

	stopped = true
	if err := command.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	for range addresses { // to the end of the log, as Wait closes it
	}
	if err := command.Wait(); err != nil {
		t.Errorf("on SIGTERM: %v", err)
	}
}

// checkProcess checks the process's status in /proc.
func checkProcess(t *testing.T, pid int) {
	proc := filepath.Join("/proc", strconv.Itoa(pid))
	status, err := os.ReadFile(filepath.Join(proc, "status"))
	if err != nil {
		t.Fatal(err)
	}
	const none = "0000000000000000"
	for _, want := range []string{
		"Uid:\t65532\t65532\t65532\t65532", "Gid:\t65532\t65532\t65532\t65532", "NoNewPrivs:\t1",
		"CapInh:\t" + none, "CapPrm:\t" + none, "CapEff:\t" + none, "CapBnd:\t" + none, "CapAmb:\t" + none,
	} {
		if !strings.Contains(string(status), want+"\n") {
			t.Errorf("the process has not %q:\n%s", want, status)
		}
	}
	mounts, err := os.ReadFile(filepath.Join(proc, "mountinfo"))
	if err != nil {
		t.Fatal(err)
	}
	if m := regexp.MustCompile(`(?m)^\d+ \d+ \S+ \S+ / (\S+)`).FindStringSubmatch(string(mounts)); m == nil || !strings.HasPrefix(m[1], "ro,") {
		t.Errorf("the root can be written:\n%s", mounts)
	}
}

func get(t *testing.T, address, path string) (int, string) {
	t.Helper()
	response, err := http.Get("http://" + address + path)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(body)
}

// Of linux/prctl.h.
const (
	prCapBSetDrop  = 24
	prSetNoNewPriv = 38
)

// contained starts a command on a read-only root file system, as user and group 65532. It has no
// capabilities and cannot gain any.
//
// The mount namespace and the privilege limits belong to one thread, and its child inherits them.
// The thread is never unlocked, so it ends with the goroutine.
func contained(command *exec.Cmd, root string) error {
	started := make(chan error)
	go func() {
		runtime.LockOSThread()
		started <- func() error {
			if err := syscall.Unshare(syscall.CLONE_NEWNS); err != nil {
				return os.NewSyscallError("unshare", err)
			}
			for _, m := range []struct {
				source, target string
				flags          uintptr
			}{
				{"", "/", syscall.MS_REC | syscall.MS_PRIVATE},
				{root, root, syscall.MS_BIND},
				{"", root, syscall.MS_REMOUNT | syscall.MS_BIND | syscall.MS_RDONLY | syscall.MS_NOSUID | syscall.MS_NODEV},
			} {
				if err := syscall.Mount(m.source, m.target, "", m.flags, ""); err != nil {
					return os.NewSyscallError("mount "+m.target, err)
				}
			}
			for capability := uintptr(0); ; capability++ {
				if _, _, err := syscall.RawSyscall(syscall.SYS_PRCTL, prCapBSetDrop, capability, 0); err == syscall.EINVAL {
					break // beyond the kernel's last capability
				} else if err != 0 {
					return os.NewSyscallError("prctl", err)
				}
			}
			if _, _, err := syscall.RawSyscall6(syscall.SYS_PRCTL, prSetNoNewPriv, 1, 0, 0, 0, 0); err != 0 {
				return os.NewSyscallError("prctl", err)
			}
			command.SysProcAttr = &syscall.SysProcAttr{
				Chroot:     root,
				Credential: &syscall.Credential{Uid: 65532, Gid: 65532},
			}
			return command.Start()
		}()
		// The thread is needed only for the start. Its exit does not kill the child.
	}()
	return <-started
}
