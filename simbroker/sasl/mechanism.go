package sasl

import "slices"

// Mechanism is the registered name of a SASL mechanism.
type Mechanism string

// Supported mechanisms.
const (
	Plain       Mechanism = "PLAIN"
	ScramSHA256 Mechanism = "SCRAM-SHA-256"
	ScramSHA512 Mechanism = "SCRAM-SHA-512"
	OAuthBearer Mechanism = "OAUTHBEARER"
)

// Mechanisms lists the supported mechanisms.
func Mechanisms() []Mechanism { return []Mechanism{Plain, ScramSHA256, ScramSHA512, OAuthBearer} }

// IsScram reports whether m is a SCRAM mechanism.
func (m Mechanism) IsScram() bool { return m == ScramSHA256 || m == ScramSHA512 }

// Known reports whether m is supported.
func (m Mechanism) Known() bool { return slices.Contains(Mechanisms(), m) }
