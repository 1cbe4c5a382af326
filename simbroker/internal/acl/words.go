package acl

// Operation is an ACL operation, named as in Kafka.
type Operation string

// ACL operations. Any matches every operation in a Filter. All covers every
// operation in a Binding.
const (
	AnyOperation    Operation = "ANY"
	AllOperations   Operation = "ALL"
	Read            Operation = "READ"
	Write           Operation = "WRITE"
	Create          Operation = "CREATE"
	Delete          Operation = "DELETE"
	Alter           Operation = "ALTER"
	Describe        Operation = "DESCRIBE"
	ClusterAction   Operation = "CLUSTER_ACTION"
	DescribeConfigs Operation = "DESCRIBE_CONFIGS"
	AlterConfigs    Operation = "ALTER_CONFIGS"
	IdempotentWrite Operation = "IDEMPOTENT_WRITE"
	CreateTokens    Operation = "CREATE_TOKENS"
	DescribeTokens  Operation = "DESCRIBE_TOKENS"
	TwoPhaseCommit  Operation = "TWO_PHASE_COMMIT"
)

// operations lists the operations that are valid in a Binding.
var operations = []Operation{
	AllOperations, Read, Write, Create, Delete, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs,
	IdempotentWrite, CreateTokens, DescribeTokens, TwoPhaseCommit,
}

// ResourceType is an ACL resource type, named as in Kafka.
type ResourceType string

// Resource types. Any matches every type in a Filter.
const (
	AnyResource     ResourceType = "ANY"
	Topic           ResourceType = "TOPIC"
	Group           ResourceType = "GROUP"
	Cluster         ResourceType = "CLUSTER"
	TransactionalID ResourceType = "TRANSACTIONAL_ID"
	DelegationToken ResourceType = "DELEGATION_TOKEN"
	User            ResourceType = "USER"
)

// ClusterName is the name of the one resource of type Cluster.
const ClusterName = "kafka-cluster"

// PatternType determines how a pattern's name matches resources (KIP-290).
type PatternType string

// Pattern types. Any and Match are valid only in filters. Any accepts every
// pattern type, and Match selects the patterns that apply to the named
// resource.
const (
	AnyPattern PatternType = "ANY"
	Match      PatternType = "MATCH"
	Literal    PatternType = "LITERAL"
	Prefixed   PatternType = "PREFIXED"
)

// Permission determines whether a Binding allows or denies the operation.
type Permission string

// Permission types. Any matches both in a Filter.
const (
	AnyPermission Permission = "ANY"
	Deny          Permission = "DENY"
	Allow         Permission = "ALLOW"
)

// Wildcard matches every resource of a type, every host or every user.
const Wildcard = "*"

// everybody is the principal that matches every user.
const everybody = "User:" + Wildcard

// supported lists each resource type's operations, in the order of Kafka's
// codes. These are the candidates for a client's authorized operations.
var supported = map[ResourceType][]Operation{
	Topic:           {Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs},
	Group:           {Read, Delete, Describe, DescribeConfigs, AlterConfigs},
	Cluster:         {Create, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite},
	TransactionalID: {Write, Describe, TwoPhaseCommit},
	DelegationToken: {Describe},
	User:            {CreateTokens, DescribeTokens},
}

// Supported lists the operations that apply to a resource type. The caller must
// not modify the slice.
func Supported(kind ResourceType) []Operation { return supported[kind] }
