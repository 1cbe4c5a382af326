package kafka

import (
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"time"
)

// sessionLifetime is Kafka's default session timeout, plus the tick at which ZooKeeper checks it.
const sessionLifetime = 18*time.Second + 3*time.Second

// usesZooKeeper reports whether a version runs with ZooKeeper. Those before 3.9 do, because they
// lack the dynamic quorum with which this package formats a controller.
func usesZooKeeper(version string) bool {
	var major, minor int
	if _, err := fmt.Sscanf(version, "%d.%d", &major, &minor); err != nil {
		return false
	}
	return major < 3 || major == 3 && minor < 9
}

// isZooKeeper reports whether the node is the ZooKeeper server, which takes the controller's place.
func (n *node) isZooKeeper() bool { return n.cluster.zooKeeper && n.id == controllerID }

// zooKeeperProperties configure the ZooKeeper server.
func (n *node) zooKeeperProperties() map[string]string {
	host, port, _ := net.SplitHostPort(n.address) // prepare has joined them
	return map[string]string{
		"dataDir":            filepath.Join(n.dir, "data"),
		"clientPortAddress":  host,
		"clientPort":         port,
		"admin.enableServer": "false", // it would listen on every interface
		"forceSync":          "no",    // the data ends with the test
	}
}

// joinZooKeeper adds the properties with which a broker registers in ZooKeeper.
func (c *Cluster) joinZooKeeper(n *node, all map[string]string) {
	all["broker.id"] = strconv.Itoa(n.id)
	all["zookeeper.connect"] = c.nodes[controllerID].address
	// Both start at once, and a broker exits if it cannot connect in time.
	all["zookeeper.connection.timeout.ms"] = strconv.FormatInt(startWithin.Milliseconds(), 10)
}
