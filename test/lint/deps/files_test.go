package deps

import (
	"go/ast"
	"slices"
	"testing"
)

// fileReaders are the functions that read a file without a limit, by the usual name of their package.
var fileReaders = []string{
	"os.ReadFile", "os.Open", "ioutil.ReadFile", "tls.LoadX509KeyPair",
	"promconfig.LoadHTTPConfigFile", "keytab.Load", "krbconfig.Load", "credentials.LoadCCache", "awsconfig.LoadDefaultConfig",
}

// mayOpenFiles lists the files and packages that need not use input.Read.
var mayOpenFiles = []string{
	"internal/input/input.go",
	// Backups and proof are streamed, with limits of their own.
	"recovery/backup", "recovery/proof",
	// The simulator shares no code with the exporter.
	"simbroker/wire/read.go", "simbroker/property/file.go",
	// These are no part of the program.
	"test", "internal/testutil", "deploy",
}

// A path that a user supplies may name a log of gigabytes, or /dev/zero.
func TestFilesAreReadWithALimit(t *testing.T) {
	for _, s := range tree(t) {
		if s.test || slices.ContainsFunc(mayOpenFiles, func(exempt string) bool { return within(s.path, exempt) }) {
			continue
		}
		ast.Inspect(s.syntax, func(n ast.Node) bool {
			if call, ok := n.(*ast.SelectorExpr); ok {
				if of, ok := call.X.(*ast.Ident); ok && slices.Contains(fileReaders, of.Name+"."+call.Sel.Name) {
					t.Errorf("%s: %s.%s has no size limit: use input.Read", s.at(call.Pos()), of.Name, call.Sel.Name)
				}
			}
			return true
		})
	}
}
