// Package control serves the HTTP control API of a simulated cluster. The API controls
// broker processes, injects faults and advances the clock:
//
//	POST   /brokers/ID/pause|resume|kill|start|stop   responds when the action is complete
//	GET    /brokers                                   lists the brokers' states
//	POST   /faults                                    installs a JSON fault and returns its ID
//	GET    /faults                                    lists the installed faults
//	DELETE /faults/ID                                 removes one fault
//	DELETE /faults                                    removes all faults
//	GET    /clock                                     returns the cluster's time
//	POST   /clock/advance                             {"by": "10m"}
//	GET    /state                                     returns broker and controller state
//	GET    /export/TOPIC/PARTITION                    returns the leader's log files as a tar archive
//
// Use the Kafka protocol for everything that it supports, such as creating ACLs and
// users or moving leaders. docs/simulator/overview.md describes the JSON documents.
//
// The API has no authentication, so Listen accepts only loopback addresses.
package control

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/lso-exporter/lso-exporter/simbroker"
	"github.com/lso-exporter/lso-exporter/simbroker/kafka"
)

// Cluster is the cluster that a Handler controls. simbroker.Cluster implements
// it. Each broker operation returns when it is complete. It fails if the
// broker's state does not allow it or if it times out.
type Cluster interface {
	Brokers() []kafka.BrokerID
	// Describe returns a broker's address (empty without TCP), its process state
	// and whether the controller has fenced it.
	Describe(kafka.BrokerID) (address, state string, fenced bool)
	Pause(kafka.BrokerID) error
	Resume(kafka.BrokerID) error
	Kill(kafka.BrokerID) error
	Start(kafka.BrokerID) error
	Stop(kafka.BrokerID) error

	Inject(simbroker.Fault) (id int, err error)
	Withdraw(id int) error
	Injections() []simbroker.Injection

	Now() time.Time
	Advance(time.Duration)
	Snapshot() simbroker.Snapshot
}

var _ Cluster = (*simbroker.Cluster)(nil)

// Broker is an entry in the response to GET /brokers.
type Broker struct {
	ID      kafka.BrokerID `json:"id"`
	Address string         `json:"address"`
	State   string         `json:"state"` // running, paused, killed or stopped
	Fenced  bool           `json:"fenced"`
}

// Fault is an installed fault in the response to GET /faults.
type Fault struct {
	ID int `json:"id"`
	// Text is a human-readable description.
	Text string `json:"text"`
	// Document is the fault in the format that POST /faults accepts.
	Document json.RawMessage `json:"document"`
}

// Clock is the response to GET /clock.
type Clock struct {
	Now time.Time `json:"now"`
}

// acts lists the broker operations, each with the word that reports its
// completion.
var acts = map[string]struct {
	do   func(Cluster, kafka.BrokerID) error
	done string
}{
	"pause":  {Cluster.Pause, "paused"},
	"resume": {Cluster.Resume, "resumed"},
	"kill":   {Cluster.Kill, "killed"},
	"start":  {Cluster.Start, "started"},
	"stop":   {Cluster.Stop, "stopped"},
}

// maxDocument is the maximum size of a request body.
const maxDocument = 1 << 20

// handler serves one cluster.
type handler struct{ cluster Cluster }

// Handler serves a cluster's control API. It responds with 200 on success, 201
// for a new fault, 404 for an unknown resource, 400 and the reason for an
// invalid document, and 409 if the broker's state does not allow the operation.
func Handler(c Cluster) http.Handler {
	h := handler{c}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /brokers", h.brokers)
	mux.HandleFunc("POST /brokers/{id}/{act}", h.act)
	mux.HandleFunc("GET /faults", h.faults)
	mux.HandleFunc("POST /faults", h.inject)
	mux.HandleFunc("DELETE /faults", h.withdrawAll)
	mux.HandleFunc("DELETE /faults/{id}", h.withdraw)
	mux.HandleFunc("GET /clock", h.clock)
	mux.HandleFunc("POST /clock/advance", h.advance)
	mux.HandleFunc("GET /state", func(w http.ResponseWriter, _ *http.Request) { show(w, http.StatusOK, c.Snapshot()) })
	if e, ok := c.(exporter); ok {
		mux.HandleFunc("GET /export/{topic}/{partition}", exportHandler(e))
	}
	return mux
}

// show writes a JSON response. Nothing is sent if the client has disconnected.
func show(w http.ResponseWriter, status int, document any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(document)
}

func (h handler) brokers(w http.ResponseWriter, _ *http.Request) {
	brokers := []Broker{}
	for _, id := range h.cluster.Brokers() {
		address, state, fenced := h.cluster.Describe(id)
		brokers = append(brokers, Broker{ID: id, Address: address, State: state, Fenced: fenced})
	}
	show(w, http.StatusOK, brokers)
}

func (h handler) act(w http.ResponseWriter, r *http.Request) {
	a, ok := acts[r.PathValue("act")]
	if !ok {
		http.Error(w, fmt.Sprintf("unknown action %q; expected pause, resume, kill, start or stop", r.PathValue("act")), http.StatusNotFound)
		return
	}
	id, ok := brokerID(h.cluster, r.PathValue("id"))
	if !ok {
		http.Error(w, fmt.Sprintf("no such broker %q", r.PathValue("id")), http.StatusNotFound)
		return
	}
	if err := a.do(h.cluster, id); err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	fmt.Fprintf(w, "broker %d %s\n", id, a.done)
}

func brokerID(c Cluster, text string) (kafka.BrokerID, bool) {
	for _, id := range c.Brokers() {
		if text == strconv.Itoa(int(id)) {
			return id, true
		}
	}
	return kafka.NoBroker, false
}

// describe converts an installed fault for a response.
func describe(i simbroker.Injection) (Fault, error) {
	document, err := simbroker.Document(i.Fault)
	return Fault{ID: i.ID, Text: i.Fault.String(), Document: document}, err
}

func (h handler) faults(w http.ResponseWriter, _ *http.Request) {
	faults := []Fault{}
	for _, i := range h.cluster.Injections() {
		f, err := describe(i)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		faults = append(faults, f)
	}
	show(w, http.StatusOK, faults)
}

func (h handler) inject(w http.ResponseWriter, r *http.Request) {
	document, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxDocument))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	fault, err := simbroker.ParseFault(document)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	id, err := h.cluster.Inject(fault)
	if err != nil {
		status := http.StatusBadRequest
		if errors.Is(err, simbroker.ErrUnknownBroker) || errors.Is(err, simbroker.ErrUnknownTransactionalID) {
			status = http.StatusNotFound
		}
		http.Error(w, err.Error(), status)
		return
	}
	f, err := describe(simbroker.Injection{ID: id, Fault: fault})
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	show(w, http.StatusCreated, f)
}

func (h handler) withdraw(w http.ResponseWriter, r *http.Request) {
	id, err := strconv.Atoi(r.PathValue("id"))
	if err == nil {
		err = h.cluster.Withdraw(id)
	}
	if err != nil {
		http.Error(w, fmt.Sprintf("no such fault %q", r.PathValue("id")), http.StatusNotFound)
		return
	}
	fmt.Fprintf(w, "fault %d withdrawn\n", id)
}

func (h handler) withdrawAll(w http.ResponseWriter, _ *http.Request) {
	for _, i := range h.cluster.Injections() {
		if h.cluster.Withdraw(i.ID) == nil { // fails if a concurrent request removed it
			fmt.Fprintf(w, "fault %d withdrawn\n", i.ID)
		}
	}
}

func (h handler) clock(w http.ResponseWriter, _ *http.Request) {
	show(w, http.StatusOK, Clock{h.cluster.Now()})
}

func (h handler) advance(w http.ResponseWriter, r *http.Request) {
	var document struct {
		By string `json:"by"`
	}
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxDocument))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&document); err != nil {
		http.Error(w, `invalid request body; expected a JSON object with only the field "by", such as {"by": "10m"}`, http.StatusBadRequest)
		return
	}
	by, err := time.ParseDuration(document.By)
	if err != nil || by < 0 || by > longestAdvance {
		http.Error(w, fmt.Sprintf(`invalid duration %q in "by"; expected 0s to %v, such as 10m`,
			document.By, longestAdvance), http.StatusBadRequest)
		return
	}
	for left := by; left > 0 && r.Context().Err() == nil; left -= advanceStep {
		h.cluster.Advance(min(left, advanceStep))
	}
	show(w, http.StatusOK, Clock{h.cluster.Now()})
}

// These constants limit one clock advance. The clock moves in steps, so that
// other requests can run in between and the work stops if the client
// disconnects.
const (
	longestAdvance = 480 * time.Hour
	advanceStep    = time.Minute
)

// ErrNotLoopback is returned by Listen for an address that other hosts could
// reach.
var ErrNotLoopback = errors.New("not a loopback address")

// Listen listens on host:port. The host must be a loopback IP address or
// localhost: another name could resolve to any address, and an empty host means
// every interface.
func Listen(address string) (net.Listener, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("control listen address %q: expected host:port: %w", address, err)
	}
	if host == "localhost" {
		return net.Listen("tcp", address)
	}
	if ip := net.ParseIP(host); ip == nil || !ip.IsLoopback() {
		return nil, fmt.Errorf("control listen address %q: %w: the control API has no authentication; use 127.0.0.1, [::1] or localhost", address, ErrNotLoopback)
	}
	return net.Listen("tcp", address)
}
