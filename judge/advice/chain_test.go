package advice

import (
	"testing"

	"github.com/lso-exporter/lso-exporter/internal/quote"
)

func TestTheReadersAddressReplacesTheExporters(t *testing.T) {
	for _, own := range []string{"", "10.0.0.9:10308", "https://[fd00::9]:10308"} {
		got := WithProof(Commands{Exporter: own}.Repair(Flag{Name: "--all"}), [][2]string{{"--proof", "localhost:1"}})
		if got != "lso-exporter repair --all --proof=localhost:1" {
			t.Error(got)
		}
	}
}

func TestOnlyTheRepairCommandOfAChainGetsTheProof(t *testing.T) {
	readers := [][2]string{{"--proof", "localhost:1"}, {"--exporter.http-config", "my http.yml"}}
	for _, file := range []string{
		"client.properties", "a && b", "it's && lso-exporter repair ", "\x01' && \\", "a --proof=b && c", "$' && '", `\`, "'",
	} {
		config := "--command-config=" + quote.Shell(file)
		abort := "kafka-transactions.sh " + config + " abort"
		save := Commands{Connection: []string{config}, Exporter: "10.0.0.9:10308"}.Repair(Flag{Name: "--save"})
		want := "lso-exporter repair " + config + " --save --proof=localhost:1 --exporter.http-config='my http.yml' && " + abort
		if got := WithProof(Chain(save, abort), readers); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestACommandInAPodKeepsItsProof(t *testing.T) {
	c := Commands{Exporter: "localhost:10308", Container: &Container{Namespace: "shop", Name: "lso", Target: "deployment/app"}}
	line := Chain(c.Save(Transaction{TransactionalID: "a", Topic: "t"}), "kafka-transactions.sh abort")
	if got := WithProof(line, [][2]string{{"--proof", "localhost:1"}}); got != line {
		t.Errorf("got  %s\nwant %s", got, line)
	}
}
