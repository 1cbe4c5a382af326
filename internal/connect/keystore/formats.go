package keystore

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/sha1"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// ErrPassword matches the error of a store that its password does not open.
var ErrPassword = errors.New("check the store's password")

// decode detects the format. Unknown content has no entries.
func decode(content []byte, password, keyPassword string) (contents, error) {
	switch text := input.Text(content); {
	case bytes.HasPrefix(content, []byte{0xfe, 0xed, 0xfe, 0xed}):
		return decodeJKS(content, password, keyPassword)
	case bytes.HasPrefix(content, []byte{0xce, 0xce, 0xce, 0xce}):
		return contents{}, errors.New("is a JCEKS store, which is not supported; convert it with keytool -importkeystore -deststoretype PKCS12")
	case strings.Contains(text, "-----BEGIN "):
		return decodePEM(text, keyPassword), nil
	case !bytes.HasPrefix(content, []byte{0x30}): // an ASN.1 sequence
		return contents{}, nil
	}
	if certificates, err := x509.ParseCertificates(content); err == nil {
		return contents{certificates: certificates}, nil
	}
	if key, err := parseKey(content); err == nil {
		return withKey(key, nil), nil
	}
	return decodePKCS12(content, cmp.Or(password, keyPassword))
}

func withKey(key crypto.PrivateKey, certificates []*x509.Certificate) contents {
	return contents{certificates, []func() (crypto.PrivateKey, error){func() (crypto.PrivateKey, error) { return key, nil }}}
}

// addCertificate skips what Go cannot parse, as x509.CertPool does: one odd
// certificate must not invalidate a CA bundle.
func (c *contents) addCertificate(der []byte) {
	if certificate, err := x509.ParseCertificate(der); err == nil {
		c.certificates = append(c.certificates, certificate)
	}
}

func decodePKCS12(content []byte, password string) (contents, error) {
	certificates, err := pkcs12.DecodeTrustStore(content, password)
	if err == nil {
		return contents{certificates: certificates}, nil
	}
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		return contents{}, fmt.Errorf("is a PKCS#12 store with a missing or wrong password; %w", ErrPassword)
	}
	key, first, others, err := pkcs12.DecodeChain(content, password)
	if err != nil {
		return contents{}, errors.New("is not a PKCS#12 store with one key or with Java's trusted certificates; convert it to PEM with openssl pkcs12 -in FILE -out FILE.pem")
	}
	return withKey(key, append([]*x509.Certificate{first}, others...)), nil
}

var errKeyPassword = errors.New("has an encrypted private key with a missing or wrong password; set kafka.tls.key_password")

func decodeJKS(content []byte, password, keyPassword string) (contents, error) {
	if password == "" && len(content) > sha1.Size {
		// Java skips the integrity check without a password, and truststores are
		// often used that way. The library always checks, so give it the digest
		// that the format defines for an empty password.
		body := content[:len(content)-sha1.Size]
		digest := sha1.Sum(slices.Concat([]byte("Mighty Aphrodite"), body))
		content = slices.Concat(body, digest[:])
	}
	store := jks.New(jks.WithOrderedAliases(), jks.WithCaseExactAliases())
	if store.Load(bytes.NewReader(content), latin1(password)) != nil {
		return contents{}, fmt.Errorf("is a JKS store that is damaged or has another password; %w", ErrPassword)
	}
	var c contents
	for _, alias := range store.Aliases() {
		if entry, err := store.GetTrustedCertificateEntry(alias); err == nil {
			c.addCertificate(entry.Certificate.Content)
			continue
		}
		certificates, _ := store.GetPrivateKeyEntryCertificateChain(alias) // the only other entry type
		for _, certificate := range certificates {
			c.addCertificate(certificate.Content)
		}
		c.keys = append(c.keys, func() (crypto.PrivateKey, error) {
			entry, err := store.GetPrivateKeyEntry(alias, latin1(keyPassword))
			if err != nil {
				return nil, errKeyPassword
			}
			return parseKey(entry.PrivateKey)
		})
	}
	return c, nil
}

// latin1 encodes a password for the JKS library, which widens each byte to a Java
// char.
func latin1(password string) (encoded []byte) {
	for _, r := range password {
		encoded = append(encoded, byte(r))
	}
	return encoded
}

var pemBoundary = regexp.MustCompile(`\s*(-----(?:BEGIN|END) [A-Z0-9 ]+-----)\s*`)

// decodePEM also accepts indented PEM, and PEM on one line as properties files
// have it.
func decodePEM(text, password string) contents {
	text = strings.ReplaceAll(text, `\n`, "\n")
	var c contents
	for block, rest := pem.Decode([]byte(pemBoundary.ReplaceAllString(text, "\n$1\n"))); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			c.addCertificate(block.Bytes)
		} else if strings.HasSuffix(block.Type, "PRIVATE KEY") && c.keys == nil { // the first, as in crypto/tls
			c.keys = append(c.keys, func() (crypto.PrivateKey, error) { return decryptKey(block, password) })
		}
	}
	return c
}

func decryptKey(block *pem.Block, password string) (crypto.PrivateKey, error) {
	if block.Type == "ENCRYPTED PRIVATE KEY" {
		return decryptPKCS8(block.Bytes, password)
	}
	if block.Headers["DEK-Info"] == "" {
		return parseKey(block.Bytes)
	}
	//lint:ignore SA1019 librdkafka's instructions produce this format, and a local file offers no padding oracle.
	if der, err := x509.DecryptPEMBlock(block, []byte(password)); err == nil {
		if key, err := parseKey(der); err == nil {
			return key, nil
		}
	}
	return nil, errKeyPassword
}

var errBadKey = errors.New("has a damaged or unsupported private key; use an RSA, ECDSA or Ed25519 key")

func parseKey(der []byte) (crypto.PrivateKey, error) {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key, nil
	}
	return nil, errBadKey
}

var oidPBES2 = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 13}

func decryptPKCS8(der []byte, password string) (key crypto.PrivateKey, err error) {
	var info struct{ Scheme pkix.AlgorithmIdentifier }
	if _, err := asn1.Unmarshal(der, &info); err != nil {
		return nil, errBadKey
	}
	if !info.Scheme.Algorithm.Equal(oidPBES2) {
		return nil, errors.New("has a private key with PBES1 encryption, which is not supported; convert it with openssl pkcs8 -topk8 -v2 aes-256-cbc")
	}
	defer func() {
		if recover() != nil { // the library does not check the lengths of IV and ciphertext
			key, err = nil, errBadKey
		}
	}()
	if key, err = pkcs8.ParsePKCS8PrivateKey(der, []byte(password)); err != nil {
		return nil, errKeyPassword
	}
	return key, nil
}
