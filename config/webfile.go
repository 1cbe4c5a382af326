package config

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/prometheus/exporter-toolkit/web"
	"gopkg.in/yaml.v3"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

var (
	yamlLine     = regexp.MustCompile(`line \d+`)
	unknownField = regexp.MustCompile(`line \d+: field [a-z_]+ not found`)
)

// checkWebConfigFile applies the size and nesting limits that the exporter
// toolkit lacks, and replaces its errors where they quote the file.
func checkWebConfigFile(name string) error {
	content, err := input.Read(name)
	if err != nil {
		return err
	}
	documents, err := parse(content)
	if err == nil && len(documents) > 0 {
		if tooDeep(documents[0], 0) != nil {
			return fmt.Errorf("nested more than %d levels deep", maxDepth)
		}
		err = checkReferencedSizes(documents[0], filepath.Dir(name))
	}
	if err == nil {
		err = web.Validate(name)
	}
	switch {
	case err == nil:
		return nil
	case strings.HasPrefix(err.Error(), "yaml:"):
		return errors.New(cmp.Or(unknownField.FindString(err.Error()), "unexpected content in "+cmp.Or(yamlLine.FindString(err.Error()), "the file")))
	case strings.Contains(err.Error(), "bcrypt"):
		return errors.New("a password in basic_auth_users is not a bcrypt hash")
	}
	return err
}

// checkReferencedSizes checks the files in keys such as cert_file.
func checkReferencedSizes(node *yaml.Node, dir string) error {
	if len(node.Content) > 2*maxEntries {
		return fmt.Errorf("more than %d keys in one section", maxEntries)
	}
	for i, child := range node.Content {
		if i%2 == 1 && strings.HasSuffix(node.Content[i-1].Value, "_file") {
			name := cmp.Or(child.Alias, child).Value
			if !filepath.IsAbs(name) {
				name = filepath.Join(dir, name)
			}
			if _, err := input.Read(name); errors.Is(err, input.ErrTooLarge) {
				return fmt.Errorf("%s is %w", name, err)
			}
		}
		if err := checkReferencedSizes(child, dir); err != nil {
			return err
		}
	}
	return nil
}
