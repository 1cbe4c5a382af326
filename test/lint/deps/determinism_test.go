package deps

import (
	"go/ast"
	"slices"
	"testing"
)

// isStateMachine reports whether a package is one of the simulator's state machines.
// They map state, a request and the time to responses and effects, so a history replays
// byte for byte from its seed. The clock, the network, the top-level package and the
// scenarios are exempt.
func isStateMachine(path string) bool {
	return within(path, "simbroker") && !within(path, "simbroker/scenario") &&
		!slices.Contains([]string{"simbroker", "simbroker/clock", "simbroker/control", "simbroker/wire"}, path)
}

// seeded are the names of math/rand/v2 that make a source from a seed. All
// others draw from the global one.
var seeded = []string{"New", "NewPCG", "NewChaCha8", "NewZipf", "Rand", "Source", "PCG", "ChaCha8", "Zipf"}

func TestSimulatorIsDeterministic(t *testing.T) {
	for _, s := range tree(t) {
		if s.test || !isStateMachine(s.pkg()) {
			continue
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				t.Errorf("%s: a state machine must not start a goroutine: schedule a clock event instead", s.at(n.Pos()))
			case *ast.SelectStmt, *ast.ChanType, *ast.SendStmt:
				t.Errorf("%s: a state machine must not use a channel: it runs on one goroutine", s.at(n.Pos()))
			case *ast.SelectorExpr:
				of, ok := n.X.(*ast.Ident)
				if ok && of.Name == "rand" && slices.Contains(s.imports, "math/rand/v2") && !slices.Contains(seeded, n.Sel.Name) {
					t.Errorf("%s: rand.%s: use the cluster's seeded random source, not the global one", s.at(n.Pos()), n.Sel.Name)
				}
			}
			return true
		})
	}
}

// pure are the folders that only compute, because a result must depend only on samples. They are all
// that lag and judge may import beyond the standard library. The types of a Kafka client, for example,
// carry sentinels such as -1.
var pure = []string{"lag", "judge", "internal/defaults", "internal/quote", "internal/sorted", "internal/text"}

// impure are the packages of the standard library that lag and judge must not import.
var impure = []string{"context", "io", "math/rand", "math/rand/v2", "net", "net/http", "os", "sync", "sync/atomic"}

// wallClock are the functions of package time that read or wait for the real clock.
var wallClock = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick"}

func TestLagAndJudgeArePure(t *testing.T) {
	for _, s := range tree(t) {
		if s.test || !within(s.pkg(), "lag") && !within(s.pkg(), "judge") {
			continue
		}
		for _, imported := range s.imports {
			isPureOwn := slices.ContainsFunc(pure, func(folder string) bool { return within(imported, module+"/"+folder) })
			isPureStandard := isStandard(imported) && !slices.Contains(impure, imported)
			if !isPureOwn && !isPureStandard {
				t.Errorf("%s imports %s: lag and judge only compute", s.path, imported)
			}
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				t.Errorf("%s: lag and judge start no goroutine", s.at(n.Pos()))
			case *ast.SelectorExpr:
				if of, ok := n.X.(*ast.Ident); ok && of.Name == "time" && slices.Contains(wallClock, n.Sel.Name) {
					t.Errorf("%s: time.%s: use the sample's time", s.at(n.Pos()), n.Sel.Name)
				}
			}
			return true
		})
	}
}
