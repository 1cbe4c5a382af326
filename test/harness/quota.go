package harness

import (
	"bytes"
	"encoding/binary"
	"net"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ThrottleFetches gives new connections the Fetch responses of an exhausted quota, which are empty and have no
// error, until lift is called. The test must run InDirectory.
func ThrottleFetches(t *testing.T) (lift func()) {
	var lifted atomic.Bool
	t.Cleanup(Intercept(func(conn net.Conn, _ string) net.Conn { return &throttlingConn{Conn: conn, lifted: &lifted} }))
	return func() { lifted.Store(true) }
}

// throttlingConn serves one request at a time.
type throttlingConn struct {
	net.Conn
	lifted *atomic.Bool
	next   atomic.Pointer[kmsg.FetchResponse] // replaces the next response, unless it is nil
	frame  bytes.Buffer                       // the unread part of a response
}

func (c *throttlingConn) Write(request []byte) (int, error) {
	const keyAt, versionAt = 4, 6
	if kmsg.Key(binary.BigEndian.Uint16(request[keyAt:])) == kmsg.Fetch && !c.lifted.Load() {
		c.next.Store(&kmsg.FetchResponse{Version: int16(binary.BigEndian.Uint16(request[versionAt:])), ThrottleMillis: 500})
	}
	return c.Conn.Write(request)
}

func (c *throttlingConn) Read(p []byte) (int, error) {
	const sizeEnd, flexibleHeaderEnd = 4, 9
	if c.frame.Len() == 0 {
		frame, err := readFrame(c.Conn)
		if err != nil {
			return 0, err
		}
		if throttled := c.next.Swap(nil); throttled != nil {
			frame = throttled.AppendTo(frame[:flexibleHeaderEnd])
			binary.BigEndian.PutUint32(frame, uint32(len(frame)-sizeEnd))
		}
		c.frame.Write(frame)
	}
	return c.frame.Read(p)
}
