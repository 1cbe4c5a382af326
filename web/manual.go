package web

import (
	"bytes"
	"fmt"
	"html/template"
	"io"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"

	"github.com/lso-exporter/lso-exporter/docs"
	"github.com/lso-exporter/lso-exporter/internal/manual"
)

// manualFolders are the folders of docs.Pages. Each is a route, so relative links keep working.
var manualFolders = []string{"runbooks", "guides", "concepts", "reference"}

// handleManual adds the routes /FOLDER/NAME. NAME may end in ".md", as it does in a link that
// is built from alerts.runbooks.
func handleManual(mux *http.ServeMux) {
	for _, folder := range manualFolders {
		mux.Handle("GET /"+folder+"/{name}", secured(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			serveManualPage(w, folder+"/"+strings.TrimSuffix(r.PathValue("name"), ".md")+".md")
		})))
	}
	mux.Handle("GET /runbooks/{$}", secured(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		serveManualPage(w, "runbooks/README.md")
	})))
}

func serveManualPage(w http.ResponseWriter, file string) {
	if successor, moved := successors[file]; moved {
		redirectToSuccessor(w, successor)
		return
	}
	source, err := docs.Pages.ReadFile(file)
	if err != nil {
		plain(w, http.StatusNotFound, "no such page: /runbooks/ lists the runbooks")
		return
	}
	render(w, "text/html; charset=utf-8", func(w io.Writer) error {
		body, err := manualHTML(file, source)
		if err != nil {
			return fmt.Errorf("render %s: %w", file, err)
		}
		title, _, _ := bytes.Cut(bytes.TrimPrefix(source, []byte("# ")), []byte("\n"))
		return templates.ExecuteTemplate(w, "manual.html", struct {
			Title string
			Body  template.HTML
		}{string(title), body})
	})
}

// manualHTML converts a page. The result is safe, because goldmark omits raw HTML.
func manualHTML(file string, source []byte) (template.HTML, error) {
	// The content security policy forbids the style attributes that align cells by default.
	tables := extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))
	markdown := goldmark.New(goldmark.WithExtensions(tables))
	document := markdown.Parser().Parse(text.NewReader(source))
	err := ast.Walk(document, func(node ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := node.(type) {
		case *ast.Heading:
			n.SetAttributeString("id", []byte(anchor(string(n.Lines().Value(source)))))
		case *ast.Link:
			n.Destination = []byte(resolveLink(file, string(n.Destination)))
		}
		return ast.WalkContinue, nil
	})
	if err != nil {
		return "", err
	}
	var body strings.Builder
	err = markdown.Renderer().Render(&body, source, document)
	return template.HTML(body.String()), err
}

// anchor returns the fragment that GitHub gives a heading, because the pages link to those.
func anchor(heading string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsNumber(r):
			return unicode.ToLower(r)
		}
		return -1
	}, heading)
}

// resolveLink points a page's link to the repository if the binary lacks its target.
func resolveLink(file, link string) string {
	relative, _, _ := strings.Cut(link, "#")
	if relative == "" || strings.Contains(relative, "://") {
		return link
	}
	if _, err := fs.Stat(docs.Pages, path.Join(path.Dir(file), relative)); err == nil {
		return link
	}
	return manual.URL(path.Join(path.Dir(file), link))
}
