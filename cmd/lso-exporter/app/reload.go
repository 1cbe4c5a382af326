package app

import (
	"context"
	"os"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/config"
)

// A reloader replaces a running exporter's configuration after a file change or SIGHUP.
// An invalid configuration is logged once, and the whole previous one stays in effect.
type reloader struct {
	environment []string
	flags       *config.Flags
	exporter    *Exporter
	output      *logOutput
	loaded      *config.Loaded // the configuration in effect
	hangUps     <-chan os.Signal
}

// readTimeout limits the wait for a configuration file that is a pipe.
const readTimeout = 5 * time.Second

// run watches for changes until ctx is done.
func (r *reloader) run(ctx context.Context) {
	var watch config.Watch
	watch.Know(r.loaded)
	for {
		files := r.loaded.Files()
		var look <-chan time.Time
		if interval := r.exporter.config().Reload.Interval; interval > 0 {
			look = time.After(interval)
		}
		select {
		case <-ctx.Done():
			return
		case <-r.hangUps:
			watch.KnowPresent(files)
		case <-look:
			if !watch.Changed(files) {
				continue
			}
		}
		if r.reload(ctx) {
			watch.Know(r.loaded)
		}
	}
}

// reload loads and applies the configuration. It logs a failure and reports success.
func (r *reloader) reload(ctx context.Context) (good bool) {
	before, logger := r.exporter.config(), r.exporter.logger
	loaded, clusters, err := r.read(ctx, before)
	changed := r.changes(clusters)
	if err == nil {
		err = r.exporter.reconfigure(ctx, clusters)
	}
	for _, m := range r.exporter.monitors {
		m.Reloaded(err == nil)
	}
	if err != nil {
		logger.Error().Str("reason", inOneLine(err)).
			Msg("reload failed; the previous configuration stays in effect")
		return false
	}
	r.loaded = loaded
	c := r.exporter.config()
	r.output.use(c.Log)
	if len(changed) > 0 {
		logger.Info().Strs("changed", changed).Str("fingerprint", c.Fingerprint()).Msg("the configuration was reloaded")
	} else {
		logger.Info().Str("fingerprint", c.Fingerprint()).Msg("files reloaded; no setting changed")
	}
	return true
}

// changes returns the keys of the settings that differ from those in effect. With several
// clusters, each key follows its cluster's name.
func (r *reloader) changes(clusters []Cluster) (keys []string) {
	if len(clusters) != len(r.exporter.monitors) {
		return []string{"clusters"}
	}
	for i, m := range r.exporter.monitors {
		prefix := ""
		if len(clusters) > 1 {
			prefix = clusters[i].Cluster + ": "
			if clusters[i].Cluster != m.Config().Cluster {
				return []string{"clusters"}
			}
		}
		for _, key := range clusters[i].Changes(m.Config()) {
			keys = append(keys, prefix+key)
		}
	}
	return keys
}

// inOneLine joins the lines of an error for the log.
func inOneLine(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }

// read loads a configuration and checks that it needs no restart.
func (r *reloader) read(ctx context.Context, inEffect config.Config) (*config.Loaded, []Cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	loaded, err := config.LoadContext(ctx, config.Sources{File: r.flags.File, Environment: r.environment, Flags: r.flags})
	if err != nil {
		return nil, nil, err
	}
	clusters, err := Validate(loaded)
	if err == nil {
		err = loaded.Follows(inEffect)
	}
	return loaded, clusters, err
}
