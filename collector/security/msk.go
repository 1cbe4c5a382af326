package security

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

// signMSK returns the AWS_MSK_IAM client message: the query of a presigned
// kafka-cluster:Connect request, as JSON with lower-case keys. franz-go's
// mechanism produces the same message, but cannot be given a region.
func signMSK(ctx context.Context, c credential, address, region string, now time.Time) ([]byte, error) {
	host, _, _ := net.SplitHostPort(address)
	request := &http.Request{
		Method: http.MethodGet, Header: http.Header{},
		URL: &url.URL{Scheme: "https", Host: host, Path: "/", RawQuery: "Action=kafka-cluster%3AConnect&X-Amz-Expires=900"},
	}
	signer := aws.Credentials{AccessKeyID: c.keyID, SecretAccessKey: c.secret, SessionToken: c.token}
	signed, _, err := v4.NewSigner().PresignHTTP(ctx, signer, request, fmt.Sprintf("%x", sha256.Sum256(nil)), "kafka-cluster", region, now)
	if err != nil {
		return nil, err
	}
	_, rawQuery, _ := strings.Cut(signed, "?")
	query, err := url.ParseQuery(rawQuery)
	if err != nil {
		return nil, err
	}
	message := map[string]string{"version": "2020_10_22", "host": host, "user-agent": "lso-exporter"}
	for name := range query {
		message[strings.ToLower(name)] = query.Get(name)
	}
	return json.Marshal(message)
}

type mskSession struct{}

// Challenge implements sasl.Session. MSK confirms with a non-empty response.
func (mskSession) Challenge(response []byte) (done bool, next []byte, err error) {
	if len(response) == 0 {
		return false, nil, authError(nil, "SASL authentication failed: the broker did not confirm the AWS_MSK_IAM signature")
	}
	return true, nil, nil
}
