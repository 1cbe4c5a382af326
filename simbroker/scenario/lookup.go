package scenario

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func lookupVerbs() []Verb {
	return []Verb{
		{
			Name:  "Metadata",
			Usage: "Metadata all|TOPIC…",
			Doc:   "Prints the scenario's topics as the first running broker returns them, each with ok or an error, or none.",
			Parse: parseMetadata,
		},
		{
			Name:  "FindCoordinator",
			Usage: "FindCoordinator GROUP|ID",
			Doc:   "Prints the coordinator that the first running broker returns, or the error.",
			Parse: parseFindCoordinator,
		},
		{
			Name:  "ListGroups",
			Usage: "ListGroups [kinds] [state=STATE,…] [type=TYPE,…]",
			Doc: "Lists the scenario's groups and their states on all running brokers, or prints none. 'kinds' adds types and protocol types. " +
				"The brokers apply the filters.",
			Parse: parseListGroups,
		},
	}
}

func parseMetadata(words []string) (Action, error) {
	if len(words) == 0 {
		return nil, fmt.Errorf("expected all or a list of topics")
	}
	var topics []string // nil for all
	if len(words) > 1 || words[0] != "all" {
		var err error
		if topics, err = parseTopics(words); err != nil {
			return nil, err
		}
	}
	return func(ctx context.Context, p *Play) (string, error) {
		req := kmsg.NewPtrMetadataRequest()
		req.Version, req.AllowAutoTopicCreation = p.version(req.Key(), -1), false
		for _, word := range topics {
			t := kmsg.NewMetadataRequestTopic()
			t.Topic = new(p.topicName(word))
			req.Topics = append(req.Topics, t)
		}
		resp, err := p.sendToAny(ctx, req)
		if err != nil {
			return "", err
		}
		var rows []string
		for _, t := range resp.(*kmsg.MetadataResponse).Topics {
			if symbol, own := p.topicSymbol(*t.Topic); own {
				rows = append(rows, symbol+" "+renderError(t.ErrorCode))
			}
		}
		return rowsOf(rows), nil
	}, nil
}

// topicSymbol returns the symbol of a topic of this scenario.
func (p *Play) topicSymbol(name string) (string, bool) {
	symbol, own := strings.CutPrefix(name, p.prefix)
	symbol = strings.ToUpper(symbol)
	return symbol, own && topicSymbol.MatchString(symbol)
}

func rowsOf(rows []string) string {
	if len(rows) == 0 {
		return "none"
	}
	slices.Sort(rows)
	return strings.Join(rows, ", ")
}

func parseFindCoordinator(words []string) (Action, error) {
	if len(words) != 1 || !idSymbol.MatchString(words[0]) && !groupSymbol.MatchString(words[0]) {
		return nil, fmt.Errorf("FindCoordinator requires a group or a transactional ID")
	}
	return func(ctx context.Context, p *Play) (string, error) {
		name, err := p.name(ctx, words[0])
		if err != nil {
			return "", err
		}
		broker, code, err := p.requestCoordinator(ctx, words[0], name)
		if err != nil || code != 0 {
			return renderError(code), err
		}
		return p.letterOf(broker), nil
	}, nil
}

func parseListGroups(words []string) (Action, error) {
	args, err := parseArguments(words, atLeast(0), "state", "type")
	if err != nil {
		return nil, err
	}
	kinds := len(args.position) == 1 && args.position[0] == "kinds"
	if len(args.position) > 0 && !kinds {
		return nil, fmt.Errorf("ListGroups accepts no argument other than kinds")
	}
	return func(ctx context.Context, p *Play) (string, error) {
		var rows []string
		for _, broker := range p.running() {
			req := kmsg.NewPtrListGroupsRequest()
			req.Version, req.StatesFilter, req.TypesFilter = p.version(req.Key(), -1), listed(args.named["state"]), listed(args.named["type"])
			resp, err := p.send(ctx, broker, req)
			if err != nil {
				return "", err
			}
			got := resp.(*kmsg.ListGroupsResponse)
			if got.ErrorCode != 0 {
				return p.letterOf(broker) + " " + renderError(got.ErrorCode), nil
			}
			for _, g := range got.Groups {
				symbol := p.symbolOfName('G', g.Group)
				switch {
				case symbol == "":
				case kinds:
					rows = append(rows, fmt.Sprintf("%s %s %s/%s", symbol, g.GroupState, g.GroupType, cmp.Or(g.ProtocolType, "-")))
				default:
					rows = append(rows, symbol+" "+g.GroupState)
				}
			}
		}
		return rowsOf(rows), nil
	}, nil
}

// listed returns the words between commas, nil if there are none.
func listed(words string) []string {
	if words == "" {
		return nil
	}
	return strings.Split(words, ",")
}
