package scenario

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lso-exporter/lso-exporter/simbroker/scenario/application"
)

// applicationVerbs returns the verbs that run model applications, one instance
// per command. Applications identify records by their keys, which "insert"
// numbers.
func applicationVerbs() []Verb {
	var verbs []Verb
	for _, kind := range applicationKinds {
		verbs = append(verbs, Verb{Name: kind.name, Usage: kind.usage(), Doc: kind.doc, Parse: kind.parse})
	}
	return append(verbs,
		Verb{
			Name:  "wake",
			Usage: "wake LIFE [crash=MOMENT[:N]] [pause=MOMENT[:N]]",
			Doc:   "Resumes a paused instance. Prints its totals since it started.",
			Parse: parseWake,
		},
		Verb{
			Name:  "insert",
			Usage: "insert STORE N",
			Doc:   "Appends N rows with consecutive keys to a store.",
			Parse: parseInsert,
		},
		Verb{
			Name:  "tally",
			Usage: "tally STORE|PARTITION|TOPIC of STORE|PARTITION|TOPIC",
			Doc: "Compares a destination with its source by record key. Prints how many source records arrived once, never or repeatedly, and " +
				"how many keys are not in the source. A key that repeats in the source must arrive equally often. Topics and partitions are read with " +
				"read_committed. For a store, the source is its rows and the destination is its consumers' results.",
			Parse: parseTally,
		})
}

// applicationKind is an application as a command: its words are of the kinds that
// usage names.
type applicationKind struct {
	name    string
	words   []string
	options []string // besides batch, crash and pause
	doc     string
	app     func(a applicationWords) application.App
}

// The keywords of an application command.
const (
	wordID        = "ID"
	wordGroup     = "GROUP"
	wordKept      = "GROUP|kept" // a group, or offsets that the store keeps
	wordPartition = "PARTITION"
	wordTopic     = "TOPIC"
	wordStore     = "STORE"
)

// keptWord is the keyword for keeping offsets in a store.
const keptWord = "kept"

// applicationWords holds a command's arguments, resolved for the cluster.
type applicationWords struct {
	ids, groups, topics []string
	partitions          []application.Partition
	stores              []*application.Store
	numbers             map[string]int
	timeout             time.Duration
	process             string
}

var applicationKinds = []applicationKind{
	producerKind("send-at-most-once", application.AtMostOnce, "never retries"),
	producerKind("send-at-least-once", application.AtLeastOnce, "retries unacknowledged batches"),
	producerKind("send-once", application.Once, "is idempotent, and retries unacknowledged batches"),
	consumerKind("at-most-once", application.AtMostOnce, "and commits before processing. Values of MOMENT: committed, handled."),
	consumerKind("at-least-once", application.AtLeastOnce, "and commits after processing. Values of MOMENT: handled, committed."),
	consumerKind("handle-once", application.Once, "skips duplicates, and commits after processing. Values of MOMENT: handled, committed."),
	{
		name: "outbox", words: []string{wordStore, wordPartition},
		doc: "Relays rows of the store to the partition, and marks each row as sent. Values of MOMENT: sent, marked.",
		app: func(a applicationWords) application.App {
			return application.Outbox{From: a.stores[0], To: a.partitions[0], Batch: a.numbers["batch"]}
		},
	},
	{
		name: "transform", words: []string{wordID, wordGroup, wordPartition, wordPartition}, options: []string{"timeout"},
		doc: "Consumes the first partition and produces to the second, exactly once: the group's offset is part of the transaction. " +
			"Values of MOMENT: started, written, offsets, committed.",
		app: func(a applicationWords) application.App {
			return application.Transform{TransactionalID: a.ids[0], Group: a.groups[0], From: a.partitions[0], To: a.partitions[1],
				Batch: a.numbers["batch"], Timeout: a.timeout}
		},
	},
	{
		name: "sink", words: []string{wordID, wordPartition, wordStore, wordPartition}, options: []string{"timeout"},
		doc: "Copies the first partition to the second with two-phase commit, as Flink does, with checkpoints in the store. ID is the " +
			"prefix of each checkpoint's transactional ID. Values of MOMENT: written, checkpointed, committed.",
		app: func(a applicationWords) application.App {
			return application.Sink{Prefix: a.ids[0], From: a.partitions[0], State: a.stores[0], To: a.partitions[1],
				Batch: a.numbers["batch"], Timeout: a.timeout}
		},
	},
	{
		name: "streams", words: []string{wordID, wordGroup, wordTopic, wordTopic}, options: []string{"threads", "process", "timeout"},
		doc: "Copies the first topic to the second by partition, as Kafka Streams does with exactly_once_v2. Each thread's transactional ID " +
			"consists of ID, the process name and a number. Values of MOMENT: started, written, committed.",
		app: func(a applicationWords) application.App {
			return application.Streams{ID: a.ids[0], Process: a.process, Group: a.groups[0], From: a.topics[0], To: a.topics[1],
				Threads: a.numbers["threads"], Batch: a.numbers["batch"], Timeout: a.timeout}
		},
	},
	{
		name: "aborter", words: []string{wordID, wordPartition}, options: []string{"transactions", "every", "timeout"},
		doc: "Writes transactions to the partition and aborts every nth. Values of MOMENT: written, committed, aborted.",
		app: func(a applicationWords) application.App {
			return application.Aborter{TransactionalID: a.ids[0], To: a.partitions[0], Transactions: a.numbers["transactions"],
				Every: a.numbers["every"], Batch: a.numbers["batch"], Timeout: a.timeout}
		},
	},
	{
		name: "storm", words: []string{wordID, wordPartition}, options: []string{"instances", "turns", "timeout"},
		doc: "Runs instances (two by default) that share a transactional ID, fence each other and restart. Values of MOMENT: turn.",
		app: func(a applicationWords) application.App {
			return application.Storm{TransactionalID: a.ids[0], To: a.partitions[0], Instances: a.numbers["instances"],
				Turns: a.numbers["turns"], Timeout: a.timeout}
		},
	},
}

func producerKind(name string, promise application.Promise, what string) applicationKind {
	return applicationKind{
		name: name, words: []string{wordStore, wordPartition}, options: []string{"lose-request", "lose-answer"},
		doc: "Sends every row of the store to the partition; the producer " + what + ". Values of MOMENT: sent.",
		app: func(a applicationWords) application.App {
			return application.Producer{From: a.stores[0], To: a.partitions[0], Batch: a.numbers["batch"], Promise: promise,
				LoseRequest: a.numbers["lose-request"], LoseAnswer: a.numbers["lose-answer"]}
		},
	}
}

func consumerKind(name string, promise application.Promise, what string) applicationKind {
	return applicationKind{
		name: name, words: []string{wordKept, wordPartition, wordStore},
		doc: "Consumes the partition, writes the results to the store, " + what,
		app: func(a applicationWords) application.App {
			return application.Consumer{Group: a.groups[0], From: a.partitions[0], Into: a.stores[0], Batch: a.numbers["batch"], Promise: promise}
		},
	}
}

func (k applicationKind) usage() string {
	words := append([]string{k.name}, k.words...)
	for _, option := range append([]string{"batch"}, k.options...) {
		value := "N"
		switch option {
		case "timeout":
			value = "DURATION"
		case "process":
			value = "NAME"
		}
		words = append(words, "["+option+"="+value+"]")
	}
	return strings.Join(append(words, "[crash=MOMENT[:N]]", "[pause=MOMENT[:N]]"), " ")
}

func (k applicationKind) parse(words []string) (Action, error) {
	args, err := parseArguments(words, exactly(len(k.words)), append([]string{"batch", "crash", "pause"}, k.options...)...)
	if err != nil {
		return nil, err
	}
	for i, word := range args.position {
		if err := checkWord(k.words[i], word); err != nil {
			return nil, err
		}
		// The output must differ from the input, or the application would never
		// finish.
		if i > 0 && (k.words[i] == wordPartition || k.words[i] == wordTopic) && slices.Contains(args.position[:i], word) {
			return nil, fmt.Errorf("%s cannot be both input and output; name another one", word)
		}
	}
	options, err := parseApplicationOptions(args.named)
	if err != nil {
		return nil, err
	}
	stop, err := parseStop(args.named)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, p *Play) (string, error) {
		a := options
		for i, word := range args.position {
			if err := a.resolve(ctx, p, k.words[i], word); err != nil {
				return "", err
			}
		}
		return p.live(ctx, application.Start(performer{p, p.user}, k.app(a)), stop)
	}, nil
}

var storeSymbol = regexp.MustCompile(`^S\d+$`)

func checkWord(kind, word string) error {
	matches := map[string]func(string) bool{
		wordID:        idSymbol.MatchString,
		wordGroup:     groupSymbol.MatchString,
		wordKept:      func(word string) bool { return word == keptWord || groupSymbol.MatchString(word) },
		wordPartition: partitionWord.MatchString,
		wordTopic:     topicSymbol.MatchString,
		wordStore:     storeSymbol.MatchString,
	}
	if !matches[kind](word) {
		return fmt.Errorf("invalid %s %s", kind, word)
	}
	return nil
}

func parseApplicationOptions(named map[string]string) (a applicationWords, err error) {
	a.numbers, a.process = map[string]int{}, "process"
	for option, value := range named {
		switch option {
		case "crash", "pause":
		case "process":
			a.process = value
		case "timeout":
			if a.timeout, err = parseTimeout(value); err != nil {
				return a, err
			}
		default:
			if a.numbers[option], err = parseCount(option, value); err != nil {
				return a, err
			}
		}
	}
	return a, nil
}

// maxCount is the largest number that an application takes.
const maxCount = 1_000_000

func parseCount(what, word string) (int, error) {
	n, err := strconv.Atoi(word)
	if err != nil || n < 1 || n > maxCount {
		return 0, fmt.Errorf("%s must be an integer from 1 to %d, got %s", what, maxCount, word)
	}
	return n, nil
}

// resolve adds a word to those of its kind.
func (a *applicationWords) resolve(ctx context.Context, p *Play, kind, word string) error {
	name := ""
	var err error
	switch kind {
	case wordStore:
		a.stores = append(a.stores, p.store(word))
		return nil
	case wordTopic:
		a.topics = append(a.topics, p.topicName(word))
		return nil
	case wordPartition:
		var log logPartition
		log, err = p.locate(ctx, partitionRef(word))
		a.partitions = append(a.partitions, application.Partition{Topic: log.topic, Number: log.partition})
		return err
	case wordID:
		name, err = p.name(ctx, word)
		a.ids = append(a.ids, name)
		return err
	}
	if word != keptWord {
		name, err = p.name(ctx, word)
	}
	a.groups = append(a.groups, name)
	return err
}

// store returns the store for a symbol such as S1.
func (p *Play) store(symbol string) *application.Store {
	s := p.stores[symbol]
	if s == nil {
		s = &application.Store{}
		p.stores[symbol] = s
	}
	return s
}

// stop is the point at which an instance stops.
type stop struct {
	moment application.Moment
	nth    int
	pause  bool
}

func parseStop(named map[string]string) (s stop, err error) {
	where, pause := named["pause"]
	crash, crashes := named["crash"]
	if crashes {
		where = crash
	}
	if pause && crashes {
		return s, fmt.Errorf("crash and pause cannot be combined")
	}
	moment, number, counted := strings.Cut(where, ":")
	s = stop{application.Moment(moment), 1, pause}
	if counted {
		if s.nth, err = strconv.Atoi(number); err != nil || s.nth < 1 {
			return s, fmt.Errorf("invalid moment %s; expected MOMENT[:N], such as written:2", where)
		}
	}
	return s, nil
}

// live runs an instance until it finishes or reaches its stop point.
func (p *Play) live(ctx context.Context, l *application.Life, s stop) (string, error) {
	reached, err := l.Until(ctx, s.moment, s.nth)
	out := l.Counts.String()
	var refusal *kerr.Error
	switch {
	case reached && s.pause:
		p.lives = append(p.lives, l)
		return fmt.Sprintf("%s, paused L%d", out, len(p.lives)), nil
	case reached:
		l.Crash()
		return out + ", crashed", nil
	case err == nil, application.Fenced(err):
		return out, nil
	case errors.As(err, &refusal):
		return out + ", failed " + renderError(refusal.Code), nil
	}
	l.Crash()
	return "", err
}

var lifeSymbol = regexp.MustCompile(`^L\d+$`)

func parseWake(words []string) (Action, error) {
	args, err := parseArguments(words, exactly(1), "crash", "pause")
	if err != nil {
		return nil, err
	}
	if !lifeSymbol.MatchString(args.position[0]) {
		return nil, fmt.Errorf("invalid instance %s", args.position[0])
	}
	n, err := strconv.Atoi(args.position[0][1:])
	if err != nil {
		return nil, err
	}
	stop, err := parseStop(args.named)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, p *Play) (string, error) {
		if n < 1 || n > len(p.lives) || p.lives[n-1] == nil {
			return "", fmt.Errorf("instance L%d is not paused", n)
		}
		l := p.lives[n-1]
		p.lives[n-1] = nil
		return p.live(ctx, l, stop)
	}, nil
}

func parseInsert(words []string) (Action, error) {
	if len(words) != 2 || !storeSymbol.MatchString(words[0]) {
		return nil, fmt.Errorf("insert requires a store and a number")
	}
	n, err := parseCount("insert", words[1])
	if err != nil {
		return nil, err
	}
	return func(_ context.Context, p *Play) (string, error) {
		p.store(words[0]).Insert(n)
		return "", nil
	}, nil
}

func parseTally(words []string) (Action, error) {
	if len(words) != 3 || words[1] != "of" {
		return nil, fmt.Errorf("tally requires DESTINATION of SOURCE")
	}
	for _, word := range []string{words[0], words[2]} {
		if !storeSymbol.MatchString(word) && !topicSymbol.MatchString(word) && !partitionWord.MatchString(word) {
			return nil, fmt.Errorf("%s is not a store, partition or topic", word)
		}
	}
	return func(ctx context.Context, p *Play) (string, error) {
		arrived, err := p.keysOf(ctx, words[0], func(s *application.Store) []string { return s.Effects })
		if err != nil {
			return "", err
		}
		sent, err := p.keysOf(ctx, words[2], func(s *application.Store) []string { return s.Rows })
		if err != nil {
			return "", err
		}
		return application.Count(sent, arrived).String(), nil
	}, nil
}

// keysOf returns the keys of the records in a store, a partition, or all
// partitions of a topic.
func (p *Play) keysOf(ctx context.Context, word string, of func(*application.Store) []string) ([]string, error) {
	switch {
	case storeSymbol.MatchString(word):
		return of(p.store(word)), nil
	case !topicSymbol.MatchString(word):
		log, err := p.locate(ctx, partitionRef(word))
		if err != nil {
			return nil, err
		}
		return application.Records(ctx, performer{p, p.user}, application.Partition{Topic: log.topic, Number: log.partition})
	}
	i := slices.IndexFunc(p.topics, func(t Topic) bool { return t.Symbol == word })
	if i < 0 {
		return nil, fmt.Errorf("topic %s is not declared", word)
	}
	var all []string
	for n := range p.topics[i].Partitions {
		keys, err := application.Records(ctx, performer{p, p.user}, application.Partition{Topic: p.topicName(word), Number: n})
		if err != nil {
			return nil, err
		}
		all = append(all, keys...)
	}
	return all, nil
}

// performer adapts the cluster for applications, so that their requests are
// traced like all others.
type performer struct {
	p    *Play
	user string // the user that started it, regardless of which user resumes it
}

func (c performer) Brokers() []int32 { return c.p.brokers }

func (c performer) Request(ctx context.Context, broker int32, client string, req kmsg.Request) (kmsg.Response, error) {
	defer func(user string) { c.p.user = user }(c.p.user)
	c.p.user = c.user
	return c.p.requestAs(ctx, broker, client, req)
}

func (c performer) Now() time.Time { return c.p.cluster.Now() }

func (c performer) Wait(ctx context.Context, d time.Duration) error { return c.p.cluster.Wait(ctx, d) }
