package config

import (
	"strings"
	"testing"
)

func TestMemberLabelsAreTakenOnlyWithMemberLag(t *testing.T) {
	for _, label := range []string{"client_id", "member_host"} {
		flags := []string{"--kafka.brokers=a:1", "--cluster-label=" + label}
		if _, err := loadAndValidate(Sources{Flags: parsed(t, flags...)}); err != nil {
			t.Errorf("%s is refused without the setting: %v", label, err)
		}
		_, err := loadAndValidate(Sources{Flags: parsed(t, append(flags, "--groups.member-lag")...)})
		if err == nil || !strings.Contains(err.Error(), "groups.member_lag") {
			t.Errorf("%s with the setting: got %v, want an error that names it", label, err)
		}
	}
}
