package config

import (
	"cmp"
	"context"
	"path/filepath"
	"regexp"

	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// AWS configures AWS_MSK_IAM. The fields mirror the settings in kafka.sasl.aws;
// validation fills in the defaults of the source named in Credentials.
type AWS struct {
	Credentials, Region                           string
	AccessKeyID, SecretAccessKey, SessionToken    Secret
	Profile, CredentialsFile, ConfigFile          string
	WebIdentityRoleARN, TokenFile, CredentialsURL string
	RoleARN, ExternalID, SessionName              string
	STSURL, STSRegion                             string
}

var awsSources = []string{awsStatic, awsProfile, awsWebIdentity, awsPodIdentity, awsInstanceRole}

var awsSettings = []setting{
	optionalChoice("kafka.sasl.aws.credentials", "kafka.sasl.aws.credentials", "Source of AWS credentials; no other is tried. IRSA is web_identity, and an ECS task role is pod_identity.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.Credentials }, awsSources...),
	plainText("kafka.sasl.aws.region", "kafka.sasl.aws.region", "Region of the cluster. Default: from the bootstrap host, else `AWS_REGION` or `AWS_DEFAULT_REGION`.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.Region }, oneLine),
	secret("kafka.sasl.aws.access_key_id", "kafka.sasl.aws.access-key-id", "Access key ID for static. Without it and the secret key, `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and `AWS_SESSION_TOKEN` apply.",
		func(c *Config) *Secret { return &c.Kafka.SASL.AWS.AccessKeyID }),
	secret("kafka.sasl.aws.secret_access_key", "kafka.sasl.aws.secret-access-key", "Secret access key for static.",
		func(c *Config) *Secret { return &c.Kafka.SASL.AWS.SecretAccessKey }),
	secret("kafka.sasl.aws.session_token", "kafka.sasl.aws.session-token", "Session token for static, if the keys are temporary.",
		func(c *Config) *Secret { return &c.Kafka.SASL.AWS.SessionToken }),
	plainText("kafka.sasl.aws.profile", "kafka.sasl.aws.profile", "Name of the profile. Default: `AWS_PROFILE`, else default.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.Profile }, oneLine),
	filePath("kafka.sasl.aws.credentials_file", "kafka.sasl.aws.credentials-file", "Credentials file for profile. Default: `AWS_SHARED_CREDENTIALS_FILE`, else ~/.aws/credentials.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.CredentialsFile }),
	filePath("kafka.sasl.aws.config_file", "kafka.sasl.aws.config-file", "Config file for profile. Default: `AWS_CONFIG_FILE`, else ~/.aws/config.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.ConfigFile }),
	plainText("kafka.sasl.aws.web_identity_role_arn", "kafka.sasl.aws.web-identity-role-arn", "Role for web_identity. Default: `AWS_ROLE_ARN`.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.WebIdentityRoleARN }, oneLine),
	readable(filePath("kafka.sasl.aws.token_file", "kafka.sasl.aws.token-file", "Identity token. Default: `AWS_WEB_IDENTITY_TOKEN_FILE` for web_identity, `AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE` for pod_identity.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.TokenFile })),
	endpoint("kafka.sasl.aws.credentials_url", "kafka.sasl.aws.credentials-url", "Credentials endpoint. Default for pod_identity: `AWS_CONTAINER_CREDENTIALS_FULL_URI` or `_RELATIVE_URI`. Default for instance_role: `AWS_EC2_METADATA_SERVICE_ENDPOINT`, else `http://169.254.169.254`.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.CredentialsURL }),
	plainText("kafka.sasl.aws.role_arn", "kafka.sasl.aws.role-arn", "Role to assume with the credentials of any source.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.RoleARN }, oneLine),
	plainText("kafka.sasl.aws.external_id", "kafka.sasl.aws.external-id", "External ID for role_arn.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.ExternalID }, oneLine),
	plainText("kafka.sasl.aws.session_name", "kafka.sasl.aws.session-name", "Role session name. Default: `AWS_ROLE_SESSION_NAME`, else lso-exporter.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.SessionName }, oneLine),
	endpoint("kafka.sasl.aws.sts_url", "kafka.sasl.aws.sts-url", "STS endpoint. Default: `AWS_ENDPOINT_URL_STS` or `AWS_ENDPOINT_URL`, else that of the region.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.STSURL }),
	plainText("kafka.sasl.aws.sts_region", "kafka.sasl.aws.sts-region", "Region of STS. Default: that of the cluster.",
		func(c *Config) *string { return &c.Kafka.SASL.AWS.STSRegion }, oneLine),
}

func (a *AWS) resolve(environment map[string]string, brokers []string) saslMode {
	mode := saslMode{name: "kafka.sasl.aws.credentials " + a.Credentials, section: "kafka.sasl.aws"}
	switch a.Credentials {
	case awsStatic:
		if !a.AccessKeyID.IsSet() && !a.SecretAccessKey.IsSet() {
			a.AccessKeyID, a.SecretAccessKey = optionalSecret(environment["AWS_ACCESS_KEY_ID"]), optionalSecret(environment["AWS_SECRET_ACCESS_KEY"])
			a.SessionToken = cmp.Or(a.SessionToken, optionalSecret(environment["AWS_SESSION_TOKEN"]))
		}
		mode.required, mode.optional = []string{"access_key_id", "secret_access_key"}, []string{"session_token"}
	case awsProfile:
		home := cmp.Or(environment["HOME"], environment["USERPROFILE"], "/")
		setDefault(&a.Profile, environment["AWS_PROFILE"], "default")
		setDefault(&a.CredentialsFile, environment["AWS_SHARED_CREDENTIALS_FILE"], filepath.Join(home, ".aws", "credentials"))
		setDefault(&a.ConfigFile, environment["AWS_CONFIG_FILE"], filepath.Join(home, ".aws", "config"))
		mode.optional = []string{"profile", "credentials_file", "config_file"}
	case awsWebIdentity:
		setDefault(&a.WebIdentityRoleARN, environment["AWS_ROLE_ARN"])
		setDefault(&a.TokenFile, environment["AWS_WEB_IDENTITY_TOKEN_FILE"])
		mode.required = []string{"web_identity_role_arn", "token_file"}
	case awsPodIdentity:
		if path := environment["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"]; path != "" {
			setDefault(&a.CredentialsURL, "http://169.254.170.2"+path)
		}
		setDefault(&a.CredentialsURL, environment["AWS_CONTAINER_CREDENTIALS_FULL_URI"])
		setDefault(&a.TokenFile, environment["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"])
		mode.required, mode.optional = []string{"credentials_url"}, []string{"token_file"}
	case awsInstanceRole:
		setDefault(&a.CredentialsURL, environment["AWS_EC2_METADATA_SERVICE_ENDPOINT"], "http://169.254.169.254")
		mode.optional = []string{"credentials_url"}
	}
	a.setCommonDefaults(environment, brokers)
	mode.required = append(mode.required, "credentials", "region")
	mode.optional = append(mode.optional, "role_arn", "external_id", "session_name", "sts_url", "sts_region")
	return mode
}

// mskRegion captures the region in the host name of an MSK broker.
var mskRegion = regexp.MustCompile(`\.([a-z]+(?:-[a-z]+)+-\d+)\.(?:vpce\.)?(?:amazonaws\.|api\.aws)`)

func (a *AWS) setCommonDefaults(environment map[string]string, brokers []string) {
	if match := mskRegion.FindStringSubmatch(inline(brokers)); match != nil {
		setDefault(&a.Region, match[1])
	}
	setDefault(&a.Region, environment["AWS_REGION"], environment["AWS_DEFAULT_REGION"])
	setDefault(&a.STSRegion, a.Region)
	regional := ""
	// The SDK knows the domain of each AWS partition. It uses no network for this.
	if found, err := sts.NewDefaultEndpointResolverV2().ResolveEndpoint(context.Background(), sts.EndpointParameters{Region: &a.STSRegion}); err == nil {
		regional = found.URI.String()
	}
	setDefault(&a.STSURL, environment["AWS_ENDPOINT_URL_STS"], environment["AWS_ENDPOINT_URL"], regional)
	setDefault(&a.SessionName, environment["AWS_ROLE_SESSION_NAME"], "lso-exporter")
}
