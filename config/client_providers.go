package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lso-exporter/lso-exporter/internal/input"
	"github.com/lso-exporter/lso-exporter/internal/input/properties"
)

// A provider is an entry of config.providers (KIP-297), with the parameters that
// restrict what it may read (KIP-887, KIP-993).
type provider struct{ class, allowedPaths, allowedVariables string }

const (
	kafkaProviders  = "org.apache.kafka.common.config.provider."
	strimziProvider = "io.strimzi.kafka.EnvVarConfigProvider"
	// maxReferences limits the files that one value can make the exporter read.
	maxReferences = 64
)

// providerReference matches ${provider:[path:]key}.
var providerReference = regexp.MustCompile(`\$\{([^}:]*):(?:([^}:]*):)?([^}]*)\}`)

func providersOf(all map[string]properties.Property) map[string]provider {
	providers := make(map[string]provider)
	for _, name := range splitList(all["config.providers"].Value) {
		value := func(key string) string { return all["config.providers."+name+"."+key].Value }
		providers[name] = provider{value("class"), value("param.allowed.paths"), value("param.allowlist.pattern")}
	}
	return providers
}

// resolve replaces the references in a value. Java keeps one that it cannot resolve as
// text and then fails to authenticate. Here it is a problem, which names the cause.
func (f *clientFile) resolve(v clientValue) clientValue {
	if strings.HasPrefix(v.key, jaas) { // resolved as a part of sasl.jaas.config
		return v
	}
	var failure error
	references, size := 0, 0
	text := providerReference.ReplaceAllStringFunc(v.text, func(reference string) (value string) {
		parts := providerReference.FindStringSubmatch(reference)
		switch p, declared := f.providers[parts[1]]; {
		case failure != nil:
		case !declared && !slices.Contains([]string{"file", "env", "dir"}, parts[1]):
			return reference
		case !declared:
			failure = fmt.Errorf("uses the config provider %s, which config.providers does not list; declare it and its class", parts[1])
		default:
			value, failure = f.provide(p, parts[2], parts[3])
			references, size = references+1, size+len(value)
			if references > maxReferences || size > input.MaxSize {
				failure = fmt.Errorf("exceeds the limit of %d references or 1 MiB; shorten it", maxReferences)
			}
		}
		return value
	})
	if failure != nil {
		f.refuse(v, failure.Error())
		return clientValue{}
	}
	if references > 0 {
		v.text = strings.TrimFunc(text, func(r rune) bool { return r <= ' ' })
	}
	return v
}

// provide returns one value. Its error never contains a value.
func (f *clientFile) provide(p provider, path, key string) (string, error) {
	switch p.class {
	case kafkaProviders + "EnvVarConfigProvider", strimziProvider:
		value, set := f.environment[key]
		if allowed, err := wholeName(p.allowedVariables); p.allowedVariables != "" && (err != nil || !allowed.MatchString(key)) {
			return "", fmt.Errorf("refers to the variable %s, which allowlist.pattern does not match; change one of the two", quote(key))
		}
		if !set || path != "" {
			return "", fmt.Errorf("refers to the variable %s, which is not set; set it, and write ${env:NAME}", quote(key))
		}
		return value, nil
	case kafkaProviders + "DirectoryConfigProvider":
		if filepath.Base(key) != key {
			return "", errors.New("refers to a file outside its directory; write ${dir:DIRECTORY:FILE}")
		}
		content, err := f.readFor(p, path, key)
		return input.Decode(content), err
	case kafkaProviders + "FileConfigProvider":
		content, err := f.readFor(p, path, "")
		if err != nil {
			return "", err
		}
		all, err := properties.ParseJava(content)
		if err != nil {
			return "", fmt.Errorf("refers to %s, whose %w", quote(path), err)
		}
		if found, ok := all[key]; ok {
			return found.Value, nil
		}
		return "", fmt.Errorf("refers to the key %s, which %s does not have; add it there", quote(key), quote(path))
	}
	return "", errors.New("uses a config provider whose class is missing or unsupported; use Kafka's FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider")
}

// readFor reads a provider's path, or a file in it.
func (f *clientFile) readFor(p provider, path, file string) ([]byte, error) {
	contains := func(allowed string) bool {
		below, err := filepath.Rel(allowed, path)
		return err == nil && filepath.IsLocal(below)
	}
	if p.allowedPaths != "" && !slices.ContainsFunc(splitList(p.allowedPaths), contains) {
		return nil, fmt.Errorf("refers to %s, which is outside allowed.paths; change one of the two", quote(path))
	}
	name := filepath.Join(path, file)
	content, err := f.read(name)
	if err != nil {
		return nil, fmt.Errorf("refers to %s, which %s", quote(name), Unreadable(err))
	}
	return content, nil
}
