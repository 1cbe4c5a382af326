package monitor

import (
	"cmp"
	"net"
	"net/netip"

	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/config"
	"github.com/lso-exporter/lso-exporter/internal/input"
	"github.com/lso-exporter/lso-exporter/internal/input/podname"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/judge/advice"
	"github.com/lso-exporter/lso-exporter/judge/alert"
	"github.com/lso-exporter/lso-exporter/lag"
)

// alertOptions maps the configuration to what alerts and their texts need.
func alertOptions(c config.Config) alert.Options {
	o := alert.Options{Address: ExporterAddress(c.Web, ownHost), KeepFiring: c.Alerts.KeepFiring, OnlyTransactions: c.Alerts.OnlyTransactions}
	if len(c.Kafka.Brokers) > 0 { // one is enough, and a label has no space for a long list
		o.Connection = []string{"--bootstrap-server=" + quote.Shell(c.Kafka.Brokers[0])}
	}
	if file := commandConfig(c.Kafka); file != "" {
		o.Connection = append(o.Connection, "--command-config="+quote.Shell(file))
	}
	if c.Pod != nil { // commands run beside the exporter, and inherit its settings
		o.Container, o.Connection = Container(c), nil
		o.Address = ExporterAddress(c.Web, func() string { return "localhost" })
		for _, flag := range c.Pod.Flags {
			o.Connection = append(o.Connection, flag[0]+"="+quote.Shell(flag[1]))
		}
	}
	declared := c.Declared()
	o.Cluster, o.ApplicationOfGroup, o.DeclaredTogether = c.Cluster, applicationOfGroup(declared), declared.MayReplace
	if pod := c.Scope.Pod; pod != "" {
		local := atAddress(c.Scope.Host)
		o.Pod = pod
		o.InPod = func(m lag.Member) bool {
			if m.InstanceID != "" { // Kafka keeps a static member's first address
				return podname.In(m.InstanceID, pod)
			}
			return local(m)
		}
	}
	return o
}

// Container returns where the commands of an exporter in a pod run. Only this pod is sure to have
// the proof, because a proof directory can be on a volume that no other pod mounts.
func Container(c config.Config) *advice.Container {
	pod := c.Pod
	return &advice.Container{Namespace: pod.Namespace, Name: pod.Container, Target: pod.Workload, ProofTarget: cmp.Or(pod.Name, pod.Workload)}
}

// ExporterAddress returns the value of --exporter for an exporter's listener, or "" if it has none.
// host names the machine if the listener accepts every address.
func ExporterAddress(web config.Web, host func() string) string {
	if len(web.ListenAddresses) == 0 {
		return ""
	}
	name, port, err := net.SplitHostPort(web.ListenAddresses[0])
	if err != nil || port == "0" {
		return ""
	}
	if ip, err := netip.ParseAddr(name); name == "" || err == nil && ip.IsUnspecified() {
		name = host()
	}
	if servesTLS(web.ConfigFile) {
		return "https://" + net.JoinHostPort(name, port)
	}
	return net.JoinHostPort(name, port)
}

// ownHost returns the address at which other machines reach this one. In a pod that is the pod's
// address, whereas its host name would not resolve.
func ownHost() string {
	addresses, _ := net.InterfaceAddrs() // without any, the exporter is reached locally
	for _, address := range addresses {
		if network, isIP := address.(*net.IPNet); isIP && network.IP.IsGlobalUnicast() {
			return network.IP.String()
		}
	}
	return "localhost"
}

// servesTLS reports whether a web configuration file has a certificate. The server reports an
// invalid file.
func servesTLS(file string) bool {
	var web struct {
		TLS struct {
			File string `yaml:"cert_file"`
			Text string `yaml:"cert"`
		} `yaml:"tls_server_config"`
	}
	content, err := input.Read(file)
	return err == nil && yaml.Unmarshal(content, &web) == nil && web.TLS.File+web.TLS.Text != ""
}
