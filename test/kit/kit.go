// Package kit has the steps that tests of a Kafka cluster share, whether the cluster is real or
// simulated and however they reach it. The simulator's own tests share no code with the exporter's.
package kit

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Topic is a topic to create.
type Topic kmsg.CreateTopicsRequestTopic

// Sized returns a topic whose replicas the controller places.
func Sized(name string, partitions, replicas int) Topic {
	return Topic{Topic: name, NumPartitions: int32(partitions), ReplicationFactor: int16(replicas)}
}

// Placed returns a topic whose partition i is on the brokers replicas[i].
func Placed(name string, replicas ...[]int32) Topic {
	t := Sized(name, -1, -1)
	for i, brokers := range replicas {
		t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: brokers})
	}
	return t
}

// With adds properties, written as NAME=VALUE.
func (t Topic) With(properties ...string) Topic {
	for _, p := range properties {
		name, value, _ := strings.Cut(p, "=")
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	return t
}

// CreateTopics returns the request for some topics, in a version that every supported Kafka has.
func CreateTopics(topics ...Topic) *kmsg.CreateTopicsRequest {
	req := &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 30_000}
	for _, t := range topics {
		req.Topics = append(req.Topics, kmsg.CreateTopicsRequestTopic(t))
	}
	return req
}

// Created returns the error of a CreateTopics request, or those of its topics.
func Created(resp kmsg.Response, err error) error {
	if err != nil {
		return err
	}
	for _, t := range resp.(*kmsg.CreateTopicsResponse).Topics {
		if refusal := kerr.ErrorForCode(t.ErrorCode); refusal != nil {
			err = errors.Join(err, fmt.Errorf("create topic %s: %w", t.Topic, refusal))
		}
	}
	return err
}

// Create creates topics through a client, and fails the test unless all succeed.
func Create(t testing.TB, client kmsg.Requestor, topics ...Topic) {
	t.Helper()
	const patience = time.Minute
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := Created(client.Request(ctx, CreateTopics(topics...))); err != nil {
		t.Fatal(err)
	}
}

// Await polls until lacks returns "". When its patience ends, it fails the test with the last text.
func Await(t testing.TB, patience, interval time.Duration, lacks func() string) {
	t.Helper()
	deadline := time.Now().Add(patience)
	for lacking := lacks(); lacking != ""; lacking = lacks() {
		if time.Now().After(deadline) {
			t.Fatalf("after %v: %s", patience, lacking)
		}
		time.Sleep(interval)
	}
}

// Until is Await for a condition with a fixed description.
func Until(t testing.TB, patience, interval time.Duration, what string, done func() bool) {
	t.Helper()
	Await(t, patience, interval, func() string {
		if done() {
			return ""
		}
		return "still waiting for " + what
	})
}

// AwaitText is Await for a text that contains a part. It returns that text.
func AwaitText(t testing.TB, patience, interval time.Duration, part string, read func() string) (text string) {
	t.Helper()
	Await(t, patience, interval, func() string {
		text = read()
		if strings.Contains(text, part) {
			return ""
		}
		return fmt.Sprintf("no %q in\n%s", part, text)
	})
	return text
}
