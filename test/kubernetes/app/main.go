// Command app is the application in the pods of the Kubernetes test.
//
// It asks the test's control server twice a second whether to crash, and before each
// transaction whether to leave it open. A static member also asks whether to stop reading.
package main

import (
	"context"
	"errors"
	"flag"
	"log"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	name    = flag.String("name", "", "name of the workload, and its client ID")
	brokers = flag.String("brokers", "", "bootstrap server")
	control = flag.String("control", "", "URL of the control server")
	group   = flag.String("group", "", "group to commit to")
	manual  = flag.Bool("manual", false, "read the whole input without joining the group, as Flink does")
	static  = flag.Bool("static", false, "join as a static member with the pod's name")
	input   = flag.String("input", "", "topic to read")
	output  = flag.String("output", "", "topic to write in transactions")
)

const pace = 500 * time.Millisecond

// transacting is held during each transaction that will end. Shutdown waits for this lock, so that a
// replaced pod leaves only the transaction open that the test asked for.
var transacting sync.Mutex

func main() {
	flag.Parse()
	go func() {
		for ; !confirmed("/crash"); time.Sleep(pace) {
		}
		log.Fatal("crashing")
	}()
	stop, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	pod, err := os.Hostname()
	if err != nil {
		log.Fatal(err)
	}
	client, end, err := connect(pod)
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for ; ; time.Sleep(pace) {
			if err := step(client, end, pod); err != nil {
				log.Print(err)
			}
		}
	}()
	<-stop.Done()
	transacting.Lock()
	client.LeaveGroup() // but no open transaction is aborted
}

// An ender commits or aborts a transaction.
type ender func(context.Context, kgo.TransactionEndTry) error

func connect(pod string) (*kgo.Client, ender, error) {
	if *group == "" || *output == "" {
		client, err := kgo.NewClient(options(pod)...)
		return client, client.EndTransaction, err
	}
	session, err := kgo.NewGroupTransactSession(options(pod)...)
	if err != nil {
		return nil, nil, err
	}
	return session.Client(), func(ctx context.Context, try kgo.TransactionEndTry) error {
		_, err := session.End(ctx, try) // with the consumed offsets
		return err
	}, nil
}

func options(pod string) []kgo.Opt {
	all := []kgo.Opt{kgo.SeedBrokers(*brokers), kgo.ClientID(*name)}
	if *input != "" {
		all = append(all, kgo.ConsumeTopics(*input), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	if *group != "" && !*manual {
		all = append(all, kgo.ConsumerGroup(*group), kgo.DisableAutoCommit(), kgo.SessionTimeout(10*time.Second))
	}
	if *static {
		all = append(all, kgo.InstanceID(pod), kgo.SessionTimeout(5*time.Minute)) // outlasts the pod's replacement
	}
	if *output != "" {
		// With one ID per pod, a replacement does not abort its predecessor's transaction.
		all = append(all, kgo.TransactionalID(pod), kgo.TransactionTimeout(time.Hour), kgo.DefaultProduceTopic(*output))
	}
	return all
}

// step reads, writes and commits once.
func step(client *kgo.Client, end ender, pod string) error {
	ctx := context.Background()
	if *static && confirmed("/freeze?id="+pod) {
		return nil
	}
	var fetches kgo.Fetches
	if *input != "" {
		fetches = client.PollFetches(ctx)
	}
	switch {
	case *output != "":
		return transact(ctx, client, end, pod)
	case *manual:
		return kadm.NewClient(client).CommitAllOffsets(ctx, *group, kadm.OffsetsFromFetches(fetches))
	}
	return client.CommitUncommittedOffsets(ctx)
}

func transact(ctx context.Context, client *kgo.Client, end ender, pod string) error {
	transacting.Lock()
	defer transacting.Unlock()
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	err := client.ProduceSync(ctx, kgo.StringRecord(pod)).FirstErr()
	if err == nil && confirmed("/hang?"+url.Values{"workload": {*name}, "id": {pod}}.Encode()) {
		transacting.Unlock()
		select {}
	}
	return errors.Join(err, end(ctx, err == nil))
}

// confirmed reports whether the control server confirms a request.
func confirmed(path string) bool {
	response, err := http.Get(*control + path)
	if err != nil {
		return false
	}
	response.Body.Close()
	return response.StatusCode == http.StatusOK
}
