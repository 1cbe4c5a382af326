package command

import (
	"os"
	"runtime/debug"
	"testing"
)

// These tests allocate much and keep little, so the default setting collects too often.
func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		Main()
	}
	debug.SetGCPercent(800)
	m.Run()
}

// asProgram is the environment variable that makes the test binary run the program.
const asProgram = "TEST_AS_PROGRAM"
