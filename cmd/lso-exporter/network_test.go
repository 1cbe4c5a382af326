package main

import (
	"context"
	"net"
	"sync/atomic"
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/connect/socket"
	"github.com/lso-exporter/lso-exporter/test/memnet"
)

// interceptor wraps a new connection to an address.
type interceptor func(conn net.Conn, address string) net.Conn

// activeInterceptor is atomic, because tests replace it while an exporter connects.
var activeInterceptor atomic.Pointer[interceptor]

// intercept wraps the new connections of a test that runs inDirectory, until release is called.
func intercept(wrap interceptor) (release func()) {
	previous := activeInterceptor.Swap(&wrap)
	return func() { activeInterceptor.Store(previous) }
}

// inDirectory runs a test on an in-memory network, in an empty working directory.
func inDirectory(t *testing.T, test func(*testing.T)) {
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
