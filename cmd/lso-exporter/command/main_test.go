package command_test

import (
	"os"
	"testing"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/command"
)

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		command.Main()
	}
	m.Run()
}

// asProgram is the environment variable that makes the test binary run the program.
const asProgram = "TEST_AS_PROGRAM"
