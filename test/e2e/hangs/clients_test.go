package hangs

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/test/kafka"
)

// A library runs a command for a transactional ID: init, begin, send TOPIC PARTITION
// VALUE, flush, commit, abort or close. Commands of different IDs may be concurrent.
// librdkafka also has fill TOPIC FIRST END, which sends records of 1 KB with numbers as keys.
type library func(id string, command ...string) error

func libraries(t *testing.T, bootstrap []string) map[string]library {
	java, err := kafka.Command(t.Context(), kafka.Version(t), "testdata/Producers.java", strings.Join(bootstrap, ","))
	if err != nil {
		t.Fatal(err)
	}
	python := cmp.Or(os.Getenv("LSO_PYTHON"), "/usr/bin/python3")
	if err := exec.Command(python, "-c", "import confluent_kafka").Run(); err != nil {
		t.Skipf("not run: %s lacks confluent_kafka: %v", python, err)
	}
	return map[string]library{
		"java":       process(t, java),
		"librdkafka": process(t, exec.CommandContext(t.Context(), python, "testdata/producers.py", strings.Join(bootstrap, ","))),
		"franz-go":   franz(t.Context(), bootstrap),
	}
}

// process sends "ID COMMAND" lines to a program, which responds with "ID ok" or "ID ERROR".
func process(t *testing.T, cmd *exec.Cmd) library {
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = in.Close(), cmd.Wait() })
	var waiting sync.Map
	go func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			id, result, _ := strings.Cut(lines.Text(), " ")
			if response, found := waiting.LoadAndDelete(id); found {
				response.(chan string) <- result
			}
		}
	}()
	return func(id string, command ...string) error {
		response := make(chan string, 1)
		waiting.Store(id, response)
		if _, err := fmt.Fprintln(in, id, strings.Join(command, " ")); err != nil {
			return err
		}
		select {
		case result := <-response:
			if result != "ok" {
				return errors.New(result)
			}
			return nil
		case <-time.After(3 * time.Minute):
			return errors.New("no response")
		}
	}
}

func franz(ctx context.Context, bootstrap []string) library {
	var clients sync.Map
	return func(id string, command ...string) (err error) {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
		defer cancel()
		known, _ := clients.Load(id)
		client, _ := known.(*kgo.Client)
		switch command[0] {
		case "init":
			client, err = kgo.NewClient(kgo.SeedBrokers(bootstrap...), kgo.TransactionalID(id), kgo.TransactionTimeout(10*time.Minute),
				kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(250*time.Millisecond), kgo.RequestTimeoutOverhead(5*time.Second), kgo.RetryTimeout(time.Minute))
			if err == nil {
				clients.Store(id, client)
				_, _, err = client.ProducerID(ctx)
			}
		case "begin":
			err = client.BeginTransaction()
		case "send":
			partition, _ := strconv.Atoi(command[2])
			client.Produce(context.Background(), &kgo.Record{Topic: command[1], Partition: int32(partition), Value: []byte(command[3])}, nil)
		case "flush":
			err = client.Flush(ctx)
		case "commit":
			err = client.EndTransaction(ctx, kgo.TryCommit)
		case "abort":
			err = client.EndTransaction(ctx, kgo.TryAbort)
		case "close":
			client.Close()
		}
		return err
	}
}
