package secured

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/simbroker"
)

// accept serves each connection to a new loopback port until the test ends.
func accept(t *testing.T, serve func(net.Conn)) (address string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() {
				defer conn.Close()
				serve(conn)
			}()
		}
	}()
	return listener.Addr().String()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// relay copies between a connection and an address, until either side closes.
func relay(client net.Conn, address string) {
	broker, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	go func() {
		io.Copy(broker, client)
		broker.Close()
	}()
	io.Copy(client, broker)
}

// portForward acts as kubectl port-forward does.
func portForward(t *testing.T, address string) string {
	return accept(t, func(client net.Conn) { relay(client, address) })
}

// socksProxy starts a SOCKS5 proxy (RFC 1928 and 1929) that can reach only the keys of
// routes. It requires a password unless that is empty.
func socksProxy(t *testing.T, routes map[string]string, password string) string {
	return accept(t, func(client net.Conn) {
		read := func(n int) []byte {
			b := make([]byte, n)
			io.ReadFull(client, b)
			return b
		}
		field := func() string { return string(read(int(read(1)[0]))) }
		read(1)
		field() // the methods
		if password == "" {
			client.Write([]byte{5, 0})
		} else {
			client.Write([]byte{5, 2})
			read(1)
			if _, got := field(), field(); got != password {
				client.Write([]byte{1, 1})
				return
			}
			client.Write([]byte{1, 0})
		}
		var host string
		if kind := read(4)[3]; kind == 3 {
			host = field()
		} else {
			host = net.IP(read(4)).String()
		}
		target, known := routes[net.JoinHostPort(host, strconv.Itoa(int(binary.BigEndian.Uint16(read(2)))))]
		if !known {
			client.Write([]byte{5, 4, 0, 1, 0, 0, 0, 0, 0, 0})
			return
		}
		client.Write([]byte{5, 0, 0, 1, 0, 0, 0, 0, 0, 0})
		relay(client, target)
	})
}

// expect runs the program, and checks its status and parts of its output.
func expect(t *testing.T, environment, arguments []string, status int, parts ...string) string {
	t.Helper()
	got, output := run(t, environment, arguments...)
	words := strings.Join(strings.Fields(output), " ")
	for _, part := range parts {
		if !strings.Contains(words, part) {
			t.Errorf("%v: the output lacks %q\n%s", arguments, part, output)
		}
	}
	if got != status {
		t.Errorf("%v: status %d, want %d\n%s", arguments, got, status, output)
	}
	return output
}

func TestProxy(t *testing.T) {
	w := onSimulator(t)
	broker := w.address["TLS"]
	proxy := socksProxy(t, map[string]string{broker: broker}, w.secrets["plain"])
	flags := func(command, address, secret string) []string {
		return append(strings.Fields(command), "--bootstrap-server", address, "--kafka.tls.enabled", "--kafka.tls.ca-file", w.file("ca.crt"),
			"--kafka.socks5-proxy", proxy, "--kafka.socks5-username=u", "--kafka.socks5-password=file:"+w.file(secret+".secret"))
	}
	output := expect(t, nil, flags("diagnose --wait=0s", broker, "plain"), 0, "HEALTHY") +
		expect(t, nil, flags("inspect --topic=orders --partition=0", broker, "plain"), 0) +
		expect(t, nil, flags("config print", broker, "plain"), 0, proxy) +
		expect(t, nil, flags("diagnose --wait=0s", broker, "wrong"), 2, "(kafka.socks5_proxy): username/password authentication failed; check kafka.socks5_username") +
		expect(t, nil, flags("diagnose --wait=0s", w.address["MTLS"], "plain"), 2, "(kafka.socks5_proxy): host unreachable")
	expect(t, nil, []string{"diagnose", "--wait=0s", "--bootstrap-server", broker, "--kafka.socks5-proxy=127.0.0.1:1"}, 2,
		"(kafka.socks5_proxy): the proxy itself cannot be reached (connection refused)")
	scenario := []string{"scenario", "run", w.write(t, "s.txt", trivialScenario), "--bootstrap-server", "kafka.invalid:9092"}
	expect(t, nil, append(scenario, "--kafka.address-map", "kafka.invalid:9092="+w.seed), 0)
	expect(t, nil, append(scenario, "--kafka.socks5-proxy", socksProxy(t, map[string]string{"kafka.invalid:9092": w.seed, w.seed: w.seed}, "")), 0)
	requireNoLeak(t, output, w.secrets["plain"], w.secrets["wrong"])
}

// ssh -D and kubectl port-forward accept a connection, and close it if the broker is unreachable.
func TestTunnelToAnUnreachableBroker(t *testing.T) {
	t.Parallel() // the commands retry before they give up
	const broker, nowhere = "kafka.invalid:9092", "127.0.0.1:1"
	for setting, flag := range map[string]string{
		"kafka.socks5_proxy": "--kafka.socks5-proxy=" + socksProxy(t, map[string]string{broker: nowhere}, ""),
		"kafka.address_map":  "--kafka.address-map=" + broker + "=" + portForward(t, nowhere),
	} {
		for _, tls := range []string{"--kafka.tls.enabled", "--no-kafka.tls.enabled"} {
			output := expect(t, nil, []string{"diagnose", "--wait=0s", "--bootstrap-server", broker, flag, tls}, 2,
				"("+setting+"): the connection closed before the broker's first byte, so the tunnel probably cannot reach it")
			if strings.Contains(output, "TLS") {
				t.Errorf("%s, %s: the report blames TLS\n%s", setting, tls, output)
			}
		}
	}
}

func TestUnreachableAdvertisedAddress(t *testing.T) {
	t.Parallel() // the commands retry before they give up
	w := onSimulator(t)
	seed := portForward(t, w.seed)
	flags := []string{"--bootstrap-server", seed, "--kafka.socks5-proxy", socksProxy(t, map[string]string{seed: seed}, "")}
	const advice = "a bootstrap server answered, but this address, which the cluster advertises, has never been reached"
	var commands sync.WaitGroup
	defer commands.Wait()
	for command, status := range map[string]int{"diagnose --wait=0s": 2, "inspect --topic=orders --partition=0": 1, "repair --topic=orders --partition=0": 1} {
		commands.Go(func() {
			t.Run(command, func(t *testing.T) {
				expect(t, nil, append(strings.Fields(command), flags...), status, w.seed, advice, "kafka.address_map")
			})
		})
	}
	s := serve(t, nil, flags...)
	s.until("the log and /readyz explain the address", func() bool {
		_, readiness := s.get("/readyz")
		return strings.Contains(readiness, advice) && strings.Contains(s.Output(), advice)
	})
}

func TestEveryAddressLeadsToOneBroker(t *testing.T) {
	cluster, err := simbroker.Start(simbroker.Config{Brokers: 3, ListenAddress: "127.0.0.1:0"})
	must(t, err)
	t.Cleanup(func() { cluster.Close() })
	brokers := cluster.BootstrapOf("PLAINTEXT")
	(&world{seed: brokers[0]}).createTopics(t, map[string]int32{"solo": 1})
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...))
	must(t, err)
	defer client.Close()
	admin, group := kadm.NewClient(client), "g"
	for admin.FindGroupCoordinators(t.Context(), group)[group].NodeID != 3 {
		group += "g"
	}
	must(t, admin.CommitAllOffsets(t.Context(), group, kadm.Offsets{"solo": {0: {Topic: "solo", LeaderEpoch: -1}}}))

	direct := []string{"--bootstrap-server", brokers[0]}
	misrouted := append(direct, fmt.Sprintf("--kafka.address-map=%[2]s=%[1]s,%[3]s=%[1]s", brokers[0], brokers[1], brokers[2]))
	for _, selection := range []string{"", "--topic=solo", "--topics.include=solo", "--group=" + group} {
		diagnose := strings.Fields("diagnose --wait=0s " + selection)
		expect(t, nil, append(diagnose, direct...), 0, "HEALTHY", "1 group")
		output := expect(t, nil, append(diagnose, misrouted...), 2,
			"the address of broker 2 leads to another broker", brokers[2]+" reaches broker 1", "advertised.listeners")
		if strings.Contains(output, "leader changed") || strings.Contains(output, "is not listed") {
			t.Errorf("%s: the report blames something else\n%s", selection, output)
		}
	}
	s := serve(t, nil, append(misrouted, "--topics.include=solo", "--sweep.interval=500ms", "--kafka.request-timeout=300ms")...)
	s.until("the log names the cause", func() bool { return strings.Contains(s.Output(), "reaches broker 1") })
	s.until("later sweeps find it too", func() bool {
		n, _ := strconv.Atoi(s.sample(`lso_exporter_errors_total{kind="wrong_broker"}`))
		return n >= 6
	})
	if got := s.sample(`lso_exporter_collector_success{collector="groups"}`); got != "0" {
		t.Errorf("the groups collector reports the success %s", got)
	}
}
