package grant

// Access is what a principal may do with a topic or group.
type Access int

// The kinds of access.
const (
	// Unreported means that the response does not say.
	Unreported Access = iota
	// Restricted means that an operation is denied, so the resource is closed.
	Restricted
	// Unrestricted is more than monitoring is granted, so the resource is probably open.
	Unrestricted
)

// The bits of the operations that both topics and groups have, in a response's authorized operations.
const (
	readBit     = 1 << 3
	deleteBit   = 1 << 6
	describeBit = 1 << 8
)

// AccessOf classifies the authorized operations that Kafka has returned for a topic or group.
func AccessOf(operations int32) Access {
	switch {
	case operations&describeBit == 0: // Kafka returns operations only to a principal that may describe
		return Unreported
	case operations&readBit == 0 || operations&deleteBit == 0:
		return Restricted
	}
	return Unrestricted
}
