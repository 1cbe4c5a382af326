package secured

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"io"
	"net"
	"net/netip"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A gateway stands in for a hosted broker. It verifies SASL itself and forwards
// the requests of authenticated connections to one plaintext broker.
type gateway struct {
	address, broker string
	verify          func(message []byte) error
}

func startGateway(t *testing.T, broker string, verify func(message []byte) error) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	g := gateway{listener.Addr().String(), broker, verify}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go g.serve(conn)
		}
	}()
	return g.address
}

func (g gateway) serve(client net.Conn) {
	defer client.Close()
	broker, err := net.Dial("tcp", g.broker)
	if err != nil {
		return
	}
	defer broker.Close()
	authenticated := false
	for frame := readFrame(client); len(frame) >= 10; frame = readFrame(client) {
		switch key := kmsg.Key(binary.BigEndian.Uint16(frame)); {
		case key == kmsg.SASLHandshake:
			writeFrame(client, (&kmsg.SASLHandshakeResponse{Version: 1}).AppendTo(frame[4:8]))
		case key == kmsg.SASLAuthenticate:
			request, response := kmsg.SASLAuthenticateRequest{Version: 2}, kmsg.SASLAuthenticateResponse{Version: 2}
			body := frame[10+binary.BigEndian.Uint16(frame[8:])+1:] // after the client ID and the tags
			authenticated = request.ReadFrom(body) == nil && g.verify(request.SASLAuthBytes) == nil
			if !authenticated {
				// Echoing the credentials tests that the exporter does not log them.
				response.ErrorCode, response.ErrorMessage = kerr.SaslAuthenticationFailed.Code, new(string(request.SASLAuthBytes))
			} else if json.Valid(request.SASLAuthBytes) {
				response.SASLAuthBytes = []byte(`{"version":"2020_10_22"}`)
			}
			writeFrame(client, response.AppendTo(append(frame[4:8], 0)))
		case authenticated || key == kmsg.ApiVersions:
			writeFrame(broker, frame)
			writeFrame(client, bytes.ReplaceAll(readFrame(broker), advertised(g.broker), advertised(g.address)))
		default:
			return
		}
	}
}

// advertised encodes a host and port as Metadata and FindCoordinator do.
func advertised(address string) []byte {
	parsed := netip.MustParseAddrPort(address)
	return binary.BigEndian.AppendUint32([]byte(parsed.Addr().String()), uint32(parsed.Port()))
}

// readFrame returns nil when the connection has ended.
func readFrame(conn net.Conn) []byte {
	var size uint32
	if binary.Read(conn, binary.BigEndian, &size) != nil {
		return nil
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(conn, frame); err != nil {
		return nil
	}
	return frame
}

// writeFrame leaves errors to the next read.
func writeFrame(conn net.Conn, frame []byte) {
	conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...))
}
