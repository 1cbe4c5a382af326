package condition

import (
	"runtime/debug"
	"testing"
)

// These tests allocate much and keep little, so the default setting collects too often.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	m.Run()
}
