package config

// These names are shared by the settings and the translation of client files.

// The SASL mechanisms.
const (
	noMechanism       = "none"
	saslPlain         = "PLAIN"
	scramSHA256       = "SCRAM-SHA-256"
	scramSHA512       = "SCRAM-SHA-512"
	oauthMechanism    = "OAUTHBEARER"
	awsMechanism      = "AWS_MSK_IAM"
	kerberosMechanism = "GSSAPI"
)

// The sources of OAuth tokens.
const (
	sourceFile   = "file"
	sourceAzure  = "azure"
	sourceGoogle = "google"
)

// The sources of AWS credentials.
const (
	awsStatic       = "static"
	awsProfile      = "profile"
	awsWebIdentity  = "web_identity"
	awsPodIdentity  = "pod_identity"
	awsInstanceRole = "instance_role"
)

// The settings that lead to client files.
const (
	commandConfigKey = "kafka.command_config"
	jaasFileKey      = "kafka.jaas_file"
)
