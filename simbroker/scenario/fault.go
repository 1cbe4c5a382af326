package scenario

import (
	"context"
	"errors"
	"fmt"
	"time"
)

func faultVerbs() []Verb {
	return []Verb{
		faultVerb("pause", "Suspends a broker like SIGSTOP. It stops responding and is fenced after its session timeout.",
			Cluster.Pause, paused),
		faultVerb("resume", "Resumes a paused broker.", Cluster.Resume, ""),
		faultVerb("kill", "Terminates a broker like SIGKILL. Its logs survive.", Cluster.Kill, down),
		faultVerb("stop", "Performs a controlled shutdown.", Cluster.Stop, down),
		faultVerb("start", "Starts a broker that was killed or stopped, and waits until it serves requests.", Cluster.Start, ""),
		{
			Name:  "wait",
			Usage: "wait DURATION",
			Doc:   "Waits for the duration. On a simulated clock, it advances the clock.",
			Parse: parseWait,
		},
	}
}

// The states of a broker that a scenario has made unresponsive.
const (
	paused = "paused"
	down   = "down"
)

func faultVerb(name, doc string, act func(Cluster, context.Context, int32) error, after string) Verb {
	return Verb{
		Name: name, Usage: name + " BROKER", Doc: doc,
		Parse: func(words []string) (Action, error) {
			if len(words) != 1 || !brokerLetter.MatchString(words[0]) {
				return nil, fmt.Errorf("%s requires a broker", name)
			}
			return func(ctx context.Context, p *Play) (string, error) {
				broker, err := p.broker(words[0])
				if err != nil {
					return "", err
				}
				if err := act(p.cluster, ctx, broker); err != nil {
					return "", err
				}
				if after == "" {
					delete(p.silent, broker)
				} else {
					p.silent[broker] = after
				}
				return "", nil
			}, nil
		},
	}
}

func parseWait(words []string) (Action, error) {
	if len(words) != 1 {
		return nil, errors.New("wait requires a duration")
	}
	d, err := parsePeriod(words[0])
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, p *Play) (string, error) { return "", p.cluster.Wait(ctx, d) }, nil
}

// maxPeriod is the longest period in a scenario. It exceeds all of Kafka's
// default retention times but is short enough to simulate.
const maxPeriod = 20 * 24 * time.Hour

// parsePeriod reads how long something is to last.
func parsePeriod(word string) (time.Duration, error) {
	d, err := time.ParseDuration(word)
	if err != nil || d <= 0 || d > maxPeriod {
		return 0, fmt.Errorf("invalid duration %s; expected a value such as 5s, up to %v", word, maxPeriod)
	}
	return d, nil
}

// parseTimeout reads a timeout that a request carries, which may be a nonsensical
// one.
func parseTimeout(word string) (time.Duration, error) {
	d, err := time.ParseDuration(word)
	if err != nil || d.Abs() > maxPeriod {
		return 0, fmt.Errorf("invalid timeout %s; expected a duration such as 5s, up to %v", word, maxPeriod)
	}
	return d, nil
}
