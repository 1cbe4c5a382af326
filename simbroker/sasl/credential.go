package sasl

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"hash"
	"strconv"
	"strings"
)

// Credential is a user's stored credential for one SCRAM mechanism. It is
// immutable.
type Credential struct {
	Salt, StoredKey, ServerKey []byte
	Iterations                 int
}

// The iteration counts that Kafka accepts, and its default when formatting a
// cluster.
const (
	MinIterations     = 4096
	MaxIterations     = 16384
	defaultIterations = 4096
)

// NewCredential derives a credential from a salted password, as sent in
// AlterUserScramCredentials.
func NewCredential(m Mechanism, saltedPassword, salt []byte, iterations int) Credential {
	return Credential{
		Salt:       salt,
		StoredKey:  m.sum(m.mac(saltedPassword, "Client Key")),
		ServerKey:  m.mac(saltedPassword, "Server Key"),
		Iterations: iterations,
	}
}

// SaltPassword returns the salted password for NewCredential.
func SaltPassword(m Mechanism, password string, salt []byte, iterations int) []byte {
	salted, err := pbkdf2.Key(m.hash(), password, salt, iterations, m.hash()().Size())
	if err != nil {
		panic(fmt.Sprintf("sasl: salt a password with %d iterations: %v", iterations, err)) // no key of this length is rejected
	}
	return salted
}

// hash returns the hash function of a SCRAM mechanism.
func (m Mechanism) hash() func() hash.Hash {
	switch m {
	case ScramSHA256:
		return sha256.New
	case ScramSHA512:
		return sha512.New
	}
	panic(fmt.Sprintf("sasl: %s is not a SCRAM mechanism", m))
}

func (m Mechanism) sum(data []byte) []byte {
	h := m.hash()()
	h.Write(data)
	return h.Sum(nil)
}

func (m Mechanism) mac(key []byte, message string) []byte {
	h := hmac.New(m.hash(), key)
	h.Write([]byte(message))
	return h.Sum(nil)
}

// NewUser is a user to create when the cluster is formatted.
type NewUser struct {
	Mechanism  Mechanism
	Name       string
	Password   string
	Iterations int
}

// ErrNewUser is wrapped by the errors from ParseNewUser.
var ErrNewUser = errors.New("expected MECHANISM=[name=NAME,password=PASSWORD], optionally with iterations=NUMBER")

// ParseNewUser parses a user in the format of kafka-storage.sh --add-scram:
// SCRAM-SHA-256=[name=alice,iterations=8192,password=secret].
func ParseNewUser(text string) (NewUser, error) {
	fail := func(format string, args ...any) (NewUser, error) {
		return NewUser{}, fmt.Errorf("SCRAM user: %s: %w", fmt.Sprintf(format, args...), ErrNewUser)
	}
	name, rest, ok := strings.Cut(text, "=")
	if u := (NewUser{Mechanism: Mechanism(name)}); !u.Mechanism.IsScram() {
		return fail("unknown SCRAM mechanism %q", name)
	}
	rest, opened := strings.CutPrefix(rest, "[")
	rest, closed := strings.CutSuffix(rest, "]")
	if !ok || !opened || !closed {
		return fail("%s has no user in brackets", name)
	}
	u := NewUser{Mechanism: Mechanism(name), Iterations: defaultIterations}
	for assignment := range strings.SplitSeq(rest, ",") {
		key, value, _ := strings.Cut(assignment, "=")
		value = strings.Trim(value, `"`)
		switch key {
		case "name":
			u.Name = value
		case "password":
			u.Password = value
		case "iterations":
			n, err := strconv.Atoi(value)
			if err != nil || n < MinIterations || n > MaxIterations {
				return fail("iterations must be from %d to %d", MinIterations, MaxIterations)
			}
			u.Iterations = n
		default:
			return fail("%s has no %q", name, key)
		}
	}
	if u.Name == "" || u.Password == "" {
		return fail("%s lacks name or password", name)
	}
	return u, nil
}
