package harness

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// InDirectory runs a test on an in-memory network, in an empty working directory.
func InDirectory(t *testing.T, test func(*testing.T)) {
	t.Chdir(t.TempDir())
	memnet.Test(t, func(t *testing.T) {
		dial := socket.Dial
		socket.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dial(ctx, network, address)
			if wrap := activeInterceptor.Load(); err == nil && wrap != nil {
				conn = (*wrap)(conn, address)
			}
			return conn, err
		}
		test(t)
	})
}

// AtFixedPort makes an exporter listen where the commands in its pod look for it. Use it only InDirectory.
const AtFixedPort = "--web.listen-address=127.0.0.1:10308"

// ServeHTTP serves until the test ends, and returns the address.
func ServeHTTP(t *testing.T, handler http.Handler) string {
	listener, err := socket.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: handler}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return listener.Addr().String()
}

// Get returns the response to a request for a URL.
func Get(t *testing.T, url string) (status int, body string) {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(content)
}

// An Interceptor wraps a new connection to an address.
type Interceptor func(conn net.Conn, address string) net.Conn

// activeInterceptor is atomic, because tests replace it while an exporter connects.
var activeInterceptor atomic.Pointer[Interceptor]

// Intercept wraps the new connections of a test that runs InDirectory, until release is called.
func Intercept(wrap Interceptor) (release func()) {
	previous := activeInterceptor.Swap(&wrap)
	return func() { activeInterceptor.Store(previous) }
}

// HideLog makes __transaction_state not exist for the connections to a cluster's first listener, as some
// hosted services do. Those clients see the topic under another name. The test must run InDirectory.
func HideLog(t *testing.T, cluster *simbroker.Cluster) {
	t.Cleanup(Intercept(func(conn net.Conn, address string) net.Conn {
		if !slices.Contains(cluster.Bootstrap(), address) {
			return conn
		}
		return &renamingConn{Conn: conn}
	}))
}

// renamingConn renames the transaction log. All names have one length, so each frame stays valid.
type renamingConn struct {
	net.Conn
	frame bytes.Buffer // the unread part of a response
}

var (
	inRequests  = strings.NewReplacer("__transaction_state", "__does_not_exist_00", "__internal_00000000", "__transaction_state")
	inResponses = strings.NewReplacer("__does_not_exist_00", "__transaction_state", "__transaction_state", "__internal_00000000")
)

func (c *renamingConn) Write(request []byte) (int, error) {
	return c.Conn.Write([]byte(inRequests.Replace(string(request))))
}

func (c *renamingConn) Read(p []byte) (int, error) {
	if c.frame.Len() == 0 {
		frame, err := readFrame(c.Conn)
		if err != nil {
			return 0, err
		}
		c.frame.WriteString(inResponses.Replace(string(frame)))
	}
	return c.frame.Read(p)
}

// readFrame reads one response, with its size.
func readFrame(conn net.Conn) ([]byte, error) {
	size := make([]byte, 4)
	if _, err := io.ReadFull(conn, size); err != nil {
		return nil, err
	}
	body := make([]byte, binary.BigEndian.Uint32(size))
	_, err := io.ReadFull(conn, body)
	return append(size, body...), err
}
