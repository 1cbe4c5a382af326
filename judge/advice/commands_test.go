package advice

import (
	"fmt"
	"testing"

	"github.com/lso-exporter/lso-exporter/lag"
)

func TestSelect(t *testing.T) {
	of := func(id string, producer int64) Transaction {
		return Transaction{TransactionalID: id, ProducerID: lag.KnownInt(producer), Topic: "orders"}
	}
	var many []Transaction
	for producer := range int64(20) {
		many = append(many, of("app", producer), of("", producer))
	}
	for want, transactions := range map[string][]Transaction{
		"[{--transactional-id a}]":                        {of("a", 1), of("a", 1)},
		"[{--transactional-id a} {--transactional-id b}]": {of("b", 2), of("a", 1)},
		"[{--producer-id 1} {--producer-id 2}]":           {of("a", 1), of("", 2)},
		"[{--producer-id 3}]":                             {of("$(a)", 3)},
		"[{--topic orders}]":                              many,
		"[{--topic unread}]":                              {{Topic: "unread"}},
	} {
		if got := fmt.Sprint(Select(transactions...)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestCommandsInASidecar(t *testing.T) {
	c := Commands{Exporter: "localhost:10308", Container: &Container{Namespace: "shop", Name: "lso", Target: "deployment/app", ProofTarget: "app-1"}}
	_, deliver := c.Deliver([]lag.EndedHang{{TransactionalID: "a", Topic: "t", Start: 7}})
	for got, want := range map[string]string{
		c.Diagnose(Flag{"--group", "g"}):       "deployment/app -c lso -- lso-exporter diagnose --group=g",
		c.Diagnose(Flag{"--application", "a"}): "deployment/app -c lso -- lso-exporter diagnose --exporter=localhost:10308 --application=a",
		deliver:                                "-i deployment/app -c lso -- lso-exporter repair --transactional-id=a --range=t:0:7 --proof=localhost:10308",
	} {
		if got != "kubectl -n shop exec "+want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
