package lag

// ProofFaults are the problems with kept proof of outcomes. The zero value has none.
type ProofFaults struct {
	Unreadable []UnreadableProof
	// Unsaved counts the proofs that are only in memory, because a write to Directory has failed with Failure.
	Unsaved            int
	Directory, Failure string
}

// UnreadableProof is a file or another source whose proof may be needed, but cannot be used.
type UnreadableProof struct {
	Source string
	// Reason has the cause and the fix.
	Reason string
	// Hang has the partition, the producer and the start that a file's name shows. Otherwise it is zero.
	Hang EndedHang
}
