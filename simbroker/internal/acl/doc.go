// Package acl authorizes requests as Kafka's StandardAuthorizer does (KIP-801). A
// Binding allows or denies a principal an operation on the resources that match a
// pattern. A deny overrides every allow. Access without a matching Binding is denied
// unless the broker is configured otherwise.
//
// The package matches StandardAuthorizer's decision for every principal, host,
// operation and resource. It also implements the filters of DescribeAcls and
// DeleteAcls. It keeps no history and uses Kafka's names instead of wire codes.
// Package wire decides which ACLs an API requires. Package sasl authenticates clients.
package acl
