package generate

import "github.com/lso-exporter/lso-exporter/config"

// defaults is the default configuration. Panels change colour at its alert thresholds.
var defaults = func() config.Config {
	loaded, err := config.Load(config.Sources{})
	if err != nil {
		panic("generate: the defaults do not load: " + err.Error())
	}
	c, err := loaded.ValidatedOffline()
	if err != nil {
		panic("generate: the defaults are not valid: " + err.Error())
	}
	return c
}()
