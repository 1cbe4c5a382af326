package command

import (
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/lso-exporter/lso-exporter/cmd/lso-exporter/cli"
	"github.com/lso-exporter/lso-exporter/docs"
)

// printRunbook prints a runbook as Markdown. The name may be the runbook's link, because that
// is what a notification has.
func printRunbook(w io.Writer, name string) error {
	source, err := docs.Pages.ReadFile("runbooks/" + runbookName(name) + ".md")
	if err != nil {
		return cli.Usage(fmt.Errorf("command line: invalid --runbook %q: must be one of %s", name, strings.Join(runbookNames(), ", ")))
	}
	_, err = w.Write(source)
	return cli.Failed(err)
}

func runbookName(link string) string { return strings.TrimSuffix(path.Base(link), ".md") }

func runbookNames() (names []string) {
	files, _ := fs.Glob(docs.Pages, "runbooks/[a-z]*.md") // fails only if the pattern is invalid
	for _, file := range files {
		names = append(names, runbookName(file))
	}
	return names
}
