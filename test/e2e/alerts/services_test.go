package alerts

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lso-exporter/lso-exporter/test/kit"
)

// A message is a notification as a service received it.
type message struct {
	service     string
	title, text string
	incident    string // PagerDuty's dedup_key or Opsgenie's alias
	size        int    // of the whole request, in bytes
}

// services are local mocks of Slack, PagerDuty, Opsgenie and a mail server.
type services struct {
	url, smtpAddress string
	mu               sync.Mutex
	messages         []message
}

var serviceNames = []string{"slack", "pagerduty", "opsgenie", "email"}

func newServices(t *testing.T) *services {
	s := &services{}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	s.url = server.URL

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	s.smtpAddress = listener.Addr().String()
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go s.serveSMTP(textproto.NewConn(conn))
		}
	}()
	return s
}

// ServeHTTP serves the service that the path begins with. Alertmanager logs its errors.
func (s *services) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Attachments []struct{ Title, Text string } // Slack

		Message, Description, Alias string // Opsgenie

		DedupKey string `json:"dedup_key"` // PagerDuty
		Payload  struct {
			Summary string
			Details struct{ Firing string } `json:"custom_details"`
		}
	}
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	size := int(r.ContentLength)
	switch r.URL.Path {
	case "/slack":
		s.record(message{"slack", body.Attachments[0].Title, body.Attachments[0].Text, "", size})
	case "/pagerduty":
		s.record(message{"pagerduty", body.Payload.Summary, body.Payload.Details.Firing, body.DedupKey, size})
	case "/opsgenie/v2/alerts":
		s.record(message{"opsgenie", body.Message, body.Description, body.Alias, size})
	}
	fmt.Fprint(w, "ok")
}

func (s *services) serveSMTP(conn *textproto.Conn) {
	defer conn.Close()
	reply := "220 ready"
	for conn.PrintfLine("%s", reply) == nil {
		command, err := conn.ReadLine()
		if err != nil {
			return
		}
		reply = "250 ok"
		switch command {
		case "QUIT":
			reply = "221 bye"
		case "DATA":
			if err := s.receiveMail(conn); err != nil {
				reply = "554 " + err.Error()
			}
		}
	}
}

func (s *services) receiveMail(conn *textproto.Conn) error {
	if err := conn.PrintfLine("354 continue"); err != nil {
		return err
	}
	data, err := conn.ReadDotBytes()
	if err != nil {
		return err
	}
	email, err := mail.ReadMessage(bytes.NewReader(data))
	if err != nil {
		return err
	}
	subject, err := new(mime.WordDecoder).DecodeHeader(email.Header.Get("Subject"))
	if err != nil {
		return err
	}
	_, parameters, err := mime.ParseMediaType(email.Header.Get("Content-Type"))
	if err != nil {
		return err
	}
	part, err := multipart.NewReader(email.Body, parameters["boundary"]).NextPart()
	if err != nil {
		return err
	}
	text, err := io.ReadAll(part)
	if err != nil {
		return err
	}
	s.record(message{"email", subject, string(text), "", len(data)})
	return nil
}

func (s *services) record(m message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.messages = append(s.messages, m)
}

// await waits until a service has a message whose title starts with a prefix and whose text has a part.
func (s *services) await(t *testing.T, service, prefix, part string) (found message) {
	t.Helper()
	kit.Until(t, patience, pollInterval, fmt.Sprintf("%q with %q at %s", prefix, part, service), func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		i := slices.IndexFunc(s.messages, func(m message) bool {
			return m.service == service && strings.HasPrefix(m.title, prefix) && strings.Contains(m.text, part)
		})
		if i >= 0 {
			found = s.messages[i]
		}
		return i >= 0
	})
	return found
}
