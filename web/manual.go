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

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	extensionast "github.com/yuin/goldmark/v2/extension/ast"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/text"

	"github.com/lso-exporter/lso-exporter/docs"
	"github.com/lso-exporter/lso-exporter/internal/manual"
)

// handleManual serves each file of docs.Pages at its path, so relative links keep working. It leaves
// metricsPath to the metrics.
func handleManual(mux *http.ServeMux, metricsPath string) {
	handle := func(route string, serve http.HandlerFunc) { mux.Handle("GET "+route, secured(serve)) }
	entries, _ := docs.Pages.ReadDir(".") // the root of an embedded file system always exists
	for _, entry := range entries {
		name := entry.Name()
		switch {
		case entry.IsDir():
			handle("/"+name+"/{name}", func(w http.ResponseWriter, r *http.Request) { serveManualFile(w, name+"/"+r.PathValue("name")) })
		case "/"+name != metricsPath:
			handle("/"+name, func(w http.ResponseWriter, _ *http.Request) { serveManualFile(w, name) })
		}
	}
	handle("/runbooks/{$}", func(w http.ResponseWriter, _ *http.Request) { serveManualFile(w, "runbooks/README.md") })
}

// serveManualFile serves a page, a picture or an example. In a folder, a page's name may lack ".md", as
// it does in a link that is built from alerts.runbooks.
func serveManualFile(w http.ResponseWriter, file string) {
	if path.Ext(file) == "" {
		file += ".md"
	}
	content, err := docs.Pages.ReadFile(file)
	switch {
	case err != nil:
		plain(w, http.StatusNotFound, "no such page: /runbooks/ lists the runbooks, and /README.md the rest of the manual")
	case path.Ext(file) == ".md":
		render(w, "text/html; charset=utf-8", func(w io.Writer) error { return writeManualPage(w, file, content) })
	default:
		render(w, http.DetectContentType(content), func(w io.Writer) error {
			_, err := w.Write(content)
			return err
		})
	}
}

func writeManualPage(w io.Writer, file string, source []byte) error {
	body, err := manualHTML(file, source)
	if err != nil {
		return fmt.Errorf("render %s: %w", file, err)
	}
	title, _, _ := bytes.Cut(bytes.TrimPrefix(source, []byte("# ")), []byte("\n"))
	root := "./"
	if path.Dir(file) != "." {
		root = "../"
	}
	return templates.ExecuteTemplate(w, "manual.html", struct {
		Title, Root string
		Body        template.HTML
	}{string(title), root, body})
}

// servedAddress returns the exporter's own address of a page, relative to the status page, for the
// page's address in the repository.
func servedAddress(link string) string { return "./" + strings.TrimPrefix(link, manual.URL("")) }

// manualHTML converts a page. The result is safe, because goldmark omits raw HTML.
func manualHTML(file string, source []byte) (template.HTML, error) {
	document := parser.New(parser.WithExtensions(extension.NewTableParser())).Parse(source)
	err := ast.Walk(document, func(node ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := node.(type) {
		case *ast.Heading:
			heading := text.NewLinesFromSegments(n.Source()).Str(source)
			n.SetAttribute("id", text.NewMultiLineValue(anchor(heading), text.IdentityDecoder))
		case *ast.Link:
			n.Destination = text.NewSingleLineValue(resolveLink(file, n.Destination.Value(source)), text.IdentityDecoder)
		case *extensionast.Table:
			labelCells(n, source)
		case *ast.RawHTML:
			if n.Value.Value(source) == "<br>" { // a table cell has no other way to break a line
				n.Parent().InsertBefore(n, lineBreak())
			}
		}
		return ast.WalkContinue, nil
	})
	if err != nil {
		return "", err
	}
	// The content security policy forbids the style attributes that align cells by default.
	tables := extension.NewTableHTMLRenderer(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))
	var body strings.Builder
	err = html.New(html.WithExtensions(tables)).Render(&body, source, document)
	return template.HTML(body.String()), err
}

// labelCells gives each cell the heading of its column, because a phone shows the cells of a row below each
// other. A table of two columns fits as it is.
func labelCells(table ast.Node, source []byte) {
	const columnsThatFit = 2
	var headings []string
	var cells []ast.Node
	_ = ast.Walk(table, func(node ast.Node, entering bool) (ast.WalkStatus, error) { // it returns no error
		if cell, isCell := node.(*extensionast.TableCell); isCell && entering {
			if _, isHeading := cell.Parent().(*extensionast.TableHeader); isHeading {
				headings = append(headings, strings.ReplaceAll(text.NewLinesFromSegments(cell.Source()).Str(source), "`", ""))
			} else {
				cells = append(cells, cell)
			}
		}
		return ast.WalkContinue, nil
	})
	if len(headings) <= columnsThatFit {
		return
	}
	for n, cell := range cells {
		cell.SetAttribute("data-label", text.NewMultiLineValue(headings[n%len(headings)], text.IdentityDecoder))
	}
}

func lineBreak() ast.Node {
	empty := ast.NewText(text.NewSingleLineValue("", text.IdentityDecoder))
	empty.SetHardLineBreak(true)
	return empty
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
