package advice

// Authorization is what decides whether a principal may send a request.
type Authorization int

// The kinds of authorization.
const (
	KafkaACLs Authorization = iota
	// External is any other service, on which kafka-acls.sh may have no effect.
	External
	// IAM is the external authorization of Amazon MSK, whose permissions have names of their own.
	IAM
)

// A Permission is an operation on a type of resource, both as kafka-acls.sh spells them.
type Permission struct{ Operation, Resource string }

// iamActions follows AWS's "Semantics of IAM authorization policy actions and resources".
var iamActions = map[Permission]string{
	{"Describe", "--topic"}:            "DescribeTopic",
	{"Read", "--topic"}:                "ReadData",
	{"DescribeConfigs", "--topic"}:     "DescribeTopicDynamicConfiguration",
	{"Describe", "--group"}:            "DescribeGroup",
	{"Describe", "--transactional-id"}: "DescribeTransactionalId",
	{"Describe", "--cluster"}:          "DescribeCluster",
	{"DescribeConfigs", "--cluster"}:   "DescribeClusterDynamicConfiguration",
}

// Name returns the permission as its authorization service names it.
func (a Authorization) Name(p Permission) string {
	if action := iamActions[p]; a == IAM && action != "" {
		return "kafka-cluster:" + action
	}
	return p.Operation
}

// Service names the place in which an external permission is granted.
func (a Authorization) Service() string {
	if a == IAM {
		return "its IAM policy"
	}
	return "the service that manages access to this cluster"
}

// ReadImpliesDescribe reports whether a principal that may read a topic may also describe it. With IAM,
// ReadData does not include DescribeTopic, and other services have rules of their own.
func (a Authorization) ReadImpliesDescribe() bool { return a == KafkaACLs }

// AdminFile stands for an administrator's client properties in the commands that change Kafka.
const AdminFile = "admin.properties"

// AsAdministrator accompanies the commands that add ACLs.
const AsAdministrator = "Run kafka-acls.sh with an administrator's --command-config file, not with the exporter's. " +
	"If a Strimzi KafkaUser defines this principal, add the ACLs there instead, because the User Operator deletes any others."
