package security

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/http"
	"regexp"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsconfig "github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/lso-exporter/lso-exporter/internal/input"
)

// AWS configures the credentials for AWS_MSK_IAM.
type AWS struct {
	Source AWSSource
	// Region is the region of the cluster.
	Region string

	// AccessKeyID, SecretAccessKey and the optional SessionToken are for AWSStatic.
	AccessKeyID, SecretAccessKey, SessionToken Secret
	// Profile, CredentialsFile and ConfigFile are for AWSProfile.
	Profile, CredentialsFile, ConfigFile string
	// WebIdentityRoleARN is for AWSWebIdentity.
	WebIdentityRoleARN string
	// TokenFile holds the token for AWSWebIdentity or AWSPodIdentity.
	TokenFile string
	// CredentialsURL is the endpoint for AWSPodIdentity or AWSInstanceRole.
	CredentialsURL string

	// RoleARN is an optional role to assume with the credentials of Source.
	RoleARN, ExternalID string
	// SessionName is part of the principal. It must not vary: MSK rejects
	// re-authentication as another principal.
	SessionName string
	// STSURL and STSRegion locate the service at which roles are assumed.
	STSURL, STSRegion string
}

// AWSSource is a provider of AWS credentials.
type AWSSource string

// The supported providers.
const (
	AWSStatic       AWSSource = "static"
	AWSProfile      AWSSource = "profile"
	AWSWebIdentity  AWSSource = "web_identity"
	AWSPodIdentity  AWSSource = "pod_identity"
	AWSInstanceRole AWSSource = "instance_role"
)

func (a *AWS) source() source { return source{"the AWS source " + string(a.Source), a.fetch} }

func (a *AWS) fetch(ctx context.Context, now time.Time) (credential, error) {
	c, err := a.baseCredentials(ctx)
	if err == nil && a.RoleARN != "" {
		c, err = a.assumeRole(ctx, c, a.RoleARN, a.ExternalID)
	}
	if !c.CanExpire {
		c.Expires = now.Add(localLifetime)
	}
	return credential{keyID: c.AccessKeyID, secret: c.SecretAccessKey, token: c.SessionToken, expires: c.Expires}, err
}

func (a *AWS) baseCredentials(ctx context.Context) (aws.Credentials, error) {
	agent := &awsEndpoint{endpoint: endpoint{name: "the AWS credentials endpoint " + displayURL(a.CredentialsURL), direct: true}}
	switch {
	case a.Source == AWSStatic:
		var r secretReader
		c := aws.Credentials{
			AccessKeyID:     r.read("kafka.sasl.aws.access_key_id", a.AccessKeyID),
			SecretAccessKey: r.read("kafka.sasl.aws.secret_access_key", a.SecretAccessKey),
			SessionToken:    r.read("kafka.sasl.aws.session_token", a.SessionToken),
		}
		return c, r.err
	case a.Source == AWSProfile:
		return a.loadProfile(ctx)
	case a.Source == AWSWebIdentity:
		return a.webIdentity(ctx, a.WebIdentityRoleARN, a.TokenFile)
	case a.Source == AWSPodIdentity && a.CredentialsURL != "":
		return retrieve(ctx, agent, endpointcreds.New(a.CredentialsURL, func(o *endpointcreds.Options) {
			o.HTTPClient, o.Retryer = agent, aws.NopRetryer{}
			if a.TokenFile != "" {
				o.AuthorizationTokenProvider = endpointcreds.TokenProviderFunc(func() (string, error) { return readToken(a.TokenFile) })
			}
		}))
	case a.Source == AWSInstanceRole && a.CredentialsURL != "":
		return retrieve(ctx, agent, ec2rolecreds.New(func(o *ec2rolecreds.Options) {
			o.Client = imds.New(imds.Options{
				Endpoint: a.CredentialsURL, HTTPClient: agent, Retryer: aws.NopRetryer{},
				ClientEnableState: imds.ClientEnabled, EnableFallback: aws.FalseTernary, // IMDSv2 only
			})
		}))
	}
	return aws.Credentials{}, authError(nil, "the AWS source %q is unknown or has no endpoint", a.Source)
}

func (a *AWS) loadProfile(ctx context.Context) (aws.Credentials, error) {
	for _, name := range []string{a.CredentialsFile, a.ConfigFile} {
		// The SDK has no size limit. One of the two files is enough.
		if _, err := input.Read(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return aws.Credentials{}, authError(err, "the AWS profile file %s cannot be read (%v)", name, err)
		}
	}
	profile, err := awsconfig.LoadSharedConfigProfile(ctx, a.Profile, func(o *awsconfig.LoadSharedConfigOptions) {
		o.CredentialsFiles, o.ConfigFiles = []string{a.CredentialsFile}, []string{a.ConfigFile}
	})
	if err != nil { // may quote the files
		return aws.Credentials{}, authError(nil, "the AWS profile %s is missing or invalid in %s and %s; check its name, and save the files as UTF-8 without a BOM", a.Profile, a.CredentialsFile, a.ConfigFile)
	}
	return a.profileCredentials(ctx, &profile)
}

// profileCredentials follows source_profile, in which the SDK allows no cycles.
func (a *AWS) profileCredentials(ctx context.Context, p *awsconfig.SharedConfig) (c aws.Credentials, err error) {
	switch {
	case p.Source != nil:
		c, err = a.profileCredentials(ctx, p.Source)
	case p.Credentials.HasKeys():
		c = p.Credentials
	case p.WebIdentityTokenFile != "":
		return a.webIdentity(ctx, p.RoleARN, p.WebIdentityTokenFile)
	default:
		err = authError(nil, "the AWS profile %s has no access keys; SSO, credential_process and credential_source are not supported, so use aws configure export-credentials", p.Profile)
	}
	if err != nil || p.RoleARN == "" {
		return c, err
	}
	return a.assumeRole(ctx, c, p.RoleARN, p.ExternalID)
}

// identityTokenFile implements stscreds.IdentityTokenRetriever with a size limit.
type identityTokenFile string

func (f identityTokenFile) GetIdentityToken() ([]byte, error) {
	token, err := readToken(string(f))
	return []byte(token), err
}

func (a *AWS) webIdentity(ctx context.Context, role, tokenFile string) (aws.Credentials, error) {
	e, client := a.stsClient(nil)
	return retrieve(ctx, e, stscreds.NewWebIdentityRoleProvider(client, role, identityTokenFile(tokenFile), func(o *stscreds.WebIdentityRoleOptions) {
		o.RoleSessionName = a.SessionName
	}))
}

func (a *AWS) assumeRole(ctx context.Context, base aws.Credentials, role, externalID string) (aws.Credentials, error) {
	e, client := a.stsClient(credentials.StaticCredentialsProvider{Value: base})
	return retrieve(ctx, e, stscreds.NewAssumeRoleProvider(client, role, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName, o.Duration = a.SessionName, time.Hour
		if externalID != "" {
			o.ExternalID = &externalID
		}
	}))
}

func (a *AWS) stsClient(signer aws.CredentialsProvider) (*awsEndpoint, *sts.Client) {
	e := &awsEndpoint{endpoint: endpoint{name: "the AWS STS endpoint " + displayURL(a.STSURL)}}
	return e, sts.New(sts.Options{Region: a.STSRegion, BaseEndpoint: &a.STSURL, HTTPClient: e, Retryer: aws.NopRetryer{}, Credentials: signer})
}

// An awsEndpoint is the SDK's HTTP client for one retrieval. It records the last
// result, which the SDK's errors do not always preserve.
type awsEndpoint struct {
	endpoint
	status int
	err    error
}

// Do implements aws.HTTPClient.
func (e *awsEndpoint) Do(request *http.Request) (response *http.Response, err error) {
	response, e.err = e.send(request)
	if e.err == nil {
		e.status = response.StatusCode
	}
	return response, e.err
}

var awsErrorCode = regexp.MustCompile(`^[A-Z][A-Za-z]{1,38}$`)

// retrieve replaces the SDK's errors, which quote responses.
func retrieve(ctx context.Context, from *awsEndpoint, provider aws.CredentialsProvider) (c aws.Credentials, err error) {
	invalid := authError(nil, "%s returned no credentials", from.name)
	defer func() {
		if recover() != nil { // stscreds dereferences fields that a response may lack
			err = invalid
		}
	}()
	c, err = provider.Retrieve(ctx)
	var (
		explained *Error
		api       interface{ ErrorCode() string }
	)
	switch {
	case err == nil && c.HasKeys():
		return c, nil
	case errors.As(cmp.Or(from.err, err), &explained):
		return c, explained
	case errors.Is(err, context.DeadlineExceeded):
		return c, authError(nil, "%s did not respond in time", from.name)
	case from.status < http.StatusMultipleChoices:
		return c, invalid
	case errors.As(err, &api) && awsErrorCode.MatchString(api.ErrorCode()):
		return c, from.statusError(from.status, api.ErrorCode())
	}
	return c, from.statusError(from.status, "")
}
