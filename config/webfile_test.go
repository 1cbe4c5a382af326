package config

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestWebConfigurationLimitsAFileBehindAnAlias(t *testing.T) {
	large := inFile(t, strings.Repeat("#", 1<<20+1))
	const web = "web.yml" // beside that file
	if err := os.WriteFile(web, fmt.Appendf(nil, "tls_server_config: {client_allowed_sans: [&a %s], cert_file: *a, key: b}", large), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := checkWebConfigFile(web); !strings.Contains(fmt.Sprint(err), "larger than the limit of 1 MiB") {
		t.Errorf("got %v", err)
	}
}
