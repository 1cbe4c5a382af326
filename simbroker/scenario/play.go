package scenario

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/scenario/application"
)

// Play is the state of a running scenario that its commands use: the cluster
// and the values of the scenario's symbols.
type Play struct {
	cluster  Cluster
	trace    func(Exchange) // called when each request completes; may be nil
	brokers  []int32
	offered  map[int16]span   // versions that the cluster serves, by API key
	features map[string]int16 // finalized features
	symbols  symbols
	names    map[string]string       // X1, G1 → the real name
	logs     map[string]logPartition // G1-log, X1-log
	members  map[string]classicMember

	prefix       string            // of the real names of topics, groups, IDs and users
	topics       []Topic           // declared by the scenario
	coordinators map[string]string // X1 or G1 → broker letter, if the scenario specifies it

	stores map[string]*application.Store // S1, …
	lives  []*application.Life           // L1, …: instances that are paused; nil once they go on

	requests int                     // made by the current step
	most     int                     // request limit per step
	giveUp   context.CancelCauseFunc // ends that step; nil between steps

	user string // user for requests; "" is the super user

	silent   map[int32]string // brokers that were paused ("paused") or ended ("down")
	altered  map[string]bool  // dynamic properties of all brokers to reset
	levels   map[string]int16 // original levels of the changed features
	created  []string         // symbols of users to delete
	granted  []kmsg.CreateACLsRequestCreation
	injected []func(context.Context) error // removes F1, F2, …; nil once removed
}

// logPartition is the internal topic partition of a group or transactional ID. It
// records the log end offset at first use in the scenario; printed offsets are
// relative to it.
type logPartition struct {
	topicPartition
	base int64
}

// classicMember holds the state that a classic group member received from its
// coordinator.
type classicMember struct {
	id         string
	generation int32
	kind       string // its protocol type
}

func newPlay(cluster Cluster) *Play {
	return &Play{cluster: cluster, brokers: cluster.Brokers(),
		symbols: newSymbols(), names: map[string]string{}, logs: map[string]logPartition{}, members: map[string]classicMember{},
		stores: map[string]*application.Store{},
		silent: map[int32]string{}, altered: map[string]bool{}, levels: map[string]int16{}}
}

// learnVersions requests the cluster's supported API versions.
func (p *Play) learnVersions(ctx context.Context) error { return p.learnVersionsAt(ctx, p.brokers[0]) }

func (p *Play) learnVersionsAt(ctx context.Context, broker int32) error {
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version, req.ClientSoftwareName, req.ClientSoftwareVersion = 3, "scenario", "1"
	response, err := p.cluster.Request(ctx, broker, clientID, req)
	if err != nil {
		return fmt.Errorf("%w: ApiVersions to broker %d: %w", ErrNoAnswer, broker, err)
	}
	resp := response.(*kmsg.ApiVersionsResponse)
	p.offered, p.features = map[int16]span{}, map[string]int16{}
	for _, k := range resp.ApiKeys {
		p.offered[k.ApiKey] = span{k.MinVersion, k.MaxVersion}
	}
	for _, f := range resp.FinalizedFeatures {
		p.features[f.Name] = f.MaxVersionLevel
	}
	return nil
}

// span is an API's version range.
type span struct{ lowest, highest int16 }

// apiKey returns the key of an API by Kafka's name, or -1.
func apiKey(name string) int16 {
	for key := int16(0); key <= kmsg.MaxKey; key++ {
		if strings.EqualFold(kmsg.NameForKey(key), name) {
			return key
		}
	}
	return -1
}

const clientID = "scenario"

// adminClientID may write to internal topics, as Kafka allows by this very name.
const adminClientID = "__admin_client"

// preferred holds the default request versions: the last ones that use topic
// names rather than IDs. If the cluster does not support one, its highest
// version is used.
var preferred = map[int16]int16{0: 12, 1: 12, 2: 11, 3: 12, 8: 9, 9: 9}

// version returns the version for a request: the one that the scenario names,
// or else the preferred one.
func (p *Play) version(key int16, named int16) int16 {
	if named >= 0 {
		return named
	}
	v, ok := preferred[key]
	if !ok {
		v = kmsg.RequestForKey(key).MaxVersion()
	}
	if offered, known := p.offered[key]; known {
		v = min(v, offered.highest)
	}
	return v
}

// Exchange records one request and its response.
type Exchange struct {
	Begin, End time.Time // on the cluster's clock
	Broker     int32
	Request    kmsg.Request
	Response   kmsg.Response // nil if Err is set
	Err        error
}

// send sends a request whose version is set and waits for the response.
func (p *Play) send(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	return p.requestAs(ctx, broker, clientID, req)
}

// sendToAny is like send, to the first running broker.
func (p *Play) sendToAny(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	broker, err := p.anyBroker()
	if err != nil {
		return nil, err
	}
	return p.send(ctx, broker, req)
}

func (p *Play) requestAs(ctx context.Context, broker int32, client string, req kmsg.Request) (kmsg.Response, error) {
	if err := p.count(); err != nil {
		return nil, err
	}
	begin := p.cluster.Now()
	var resp kmsg.Response
	var err error
	if p.user == "" {
		resp, err = p.cluster.Request(ctx, broker, client, req)
	} else {
		resp, err = p.cluster.(Users).RequestAs(ctx, broker, p.user, client, req)
	}
	if p.trace != nil {
		p.trace(Exchange{Begin: begin, End: p.cluster.Now(), Broker: broker, Request: req, Response: resp, Err: err})
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s to broker %d: %w", ErrNoAnswer, kmsg.NameForKey(req.Key()), broker, err)
	}
	return resp, nil
}

// lookUp is like ask but runs as a super user, regardless of the command's
// user.
func (p *Play) lookUp(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	user := p.user
	p.user = ""
	defer func() { p.user = user }()
	return p.send(ctx, broker, req)
}

// broker returns the node ID for a letter.
func (p *Play) broker(letter string) (int32, error) {
	i := int(letter[0] - 'A')
	if !brokerLetter.MatchString(letter) || i >= len(p.brokers) {
		return 0, fmt.Errorf("unknown broker %s", letter)
	}
	return p.brokers[i], nil
}

// letterOf formats a node ID; -1 is "none".
func (p *Play) letterOf(broker int32) string {
	if broker < 0 {
		return "none"
	}
	if i := slices.Index(p.brokers, broker); i >= 0 {
		return letter(i)
	}
	return fmt.Sprintf("broker %d", broker)
}

func (p *Play) lettersOf(brokers []int32) string {
	letters := make([]string, len(brokers))
	for i, b := range slices.Sorted(slices.Values(brokers)) {
		letters[i] = p.letterOf(b)
	}
	return "[" + strings.Join(letters, " ") + "]"
}

// running returns the brokers that the scenario has not disrupted.
func (p *Play) running() []int32 {
	return slices.DeleteFunc(slices.Clone(p.brokers), func(b int32) bool { return p.silent[b] != "" })
}

// anyBroker returns the first broker that the scenario has not disrupted.
func (p *Play) anyBroker() (int32, error) {
	for _, b := range p.brokers {
		if p.silent[b] == "" {
			return b, nil
		}
	}
	return 0, fmt.Errorf("%w: no broker is running", ErrNoAnswer)
}

// renderError prints an error as Kafka names it, with its code.
func renderError(code int16) string {
	switch code {
	case 0:
		return ok
	case kerr.NotLeaderForPartition.Code:
		return fmt.Sprintf("NOT_LEADER_OR_FOLLOWER(%d)", code) // kerr has the name of before Kafka 2.6
	}
	if e, known := kerr.ErrorForCode(code).(*kerr.Error); known {
		return fmt.Sprintf("%s(%d)", e.Message, code)
	}
	return fmt.Sprintf("UNKNOWN(%d)", code)
}

const ok = "ok"

// topicName returns the real name of a topic symbol, declared or not.
func (p *Play) topicName(symbol string) string {
	return p.prefix + strings.ToLower(symbol)
}

// userName returns the real name of U1.
func (p *Play) userName(symbol string) string {
	return p.prefix + strings.ToLower(symbol)
}

// symbolOf formats a partition in scenario syntax. A partition without a symbol
// keeps its name.
func (p *Play) symbolOf(topic string, partition int32) string {
	if symbol, found := strings.CutPrefix(topic, p.prefix); found {
		return fmt.Sprintf("%s-%d", strings.ToUpper(symbol), partition)
	}
	for _, symbol := range slices.Sorted(maps.Keys(p.logs)) {
		if p.logs[symbol].topicPartition == (topicPartition{topic, partition}) {
			return symbol + "-log"
		}
	}
	return fmt.Sprintf("%s-%d", topic, partition)
}

// symbolOfName returns the symbol of a transactional ID (kind 'X') or a group
// (kind 'G'), or "" if it is not of this scenario.
func (p *Play) symbolOfName(kind byte, name string) string {
	for _, symbol := range slices.Sorted(maps.Keys(p.names)) {
		if symbol[0] == kind && p.names[symbol] == name {
			return symbol
		}
	}
	return ""
}

// count counts a request and aborts the step if it exceeds the limit.
func (p *Play) count() error {
	if p.giveUp == nil {
		return nil // of the preparation, which has its deadlines
	}
	if p.requests >= p.most {
		err := fmt.Errorf("%w: reached the limit of %d requests per step; make sure that the step does not write to its own input, or reduce its repetitions", errEndless, p.most)
		p.giveUp(err)
		return err
	}
	p.requests++
	return nil
}

// errEndless is the error for a step that exceeds its request limit.
var errEndless = errors.New("step does not terminate")

// Timeouts for waiting on the cluster.
const (
	prepareWithin = 60 * time.Second      // for each part of the preparation
	pollPeriod    = 20 * time.Millisecond // between two attempts
)

// until repeats try until it returns true.
func (p *Play) until(ctx context.Context, what string, try func() (bool, error)) error {
	deadline := p.cluster.Now().Add(prepareWithin)
	for {
		done, err := try()
		if err != nil && !errors.Is(err, ErrNoAnswer) {
			return fmt.Errorf("%s: %w", what, err)
		}
		if done {
			return nil
		}
		if !p.cluster.Now().Before(deadline) {
			return fmt.Errorf("%s: timed out after %v (%v)", what, prepareWithin, err)
		}
		if err := p.cluster.Wait(ctx, pollPeriod); err != nil {
			return err
		}
	}
}
