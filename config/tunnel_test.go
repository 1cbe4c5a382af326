package config

import (
	"strings"
	"testing"
)

func TestInvalidTunnels(t *testing.T) {
	for flags, want := range map[string]string{
		"--kafka.address-map=a:1":               "must list ADVERTISED=LOCAL pairs",
		"--kafka.address-map=a=b:1":             "has an advertised address that must include a port",
		"--kafka.address-map=a:1=19092":         "has a local address that must be host:port",
		"--kafka.address-map=a:1=b:1,A.:1=b:2":  `has "A.:1" twice`,
		"--kafka.socks5-proxy=socks5://a:1":     "without a URL scheme",
		"--kafka.socks5-proxy=u:hunter2@a:1":    "without credentials",
		"--kafka.address-map=a:1=u:hunter2@b:1": "without credentials",
		"--kafka.socks5-username=u":             "has no effect without kafka.socks5_proxy",
		"--kafka.socks5-password=hunter2":       "visible in the process list",
	} {
		_, err := loadAndValidate(Sources{Flags: parsed(t, flags, "--bootstrap-server=a:1")})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want %s", flags, err, want)
		}
	}
}
