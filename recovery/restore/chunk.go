package restore

import "github.com/lso-exporter/lso-exporter/recovery/ledger"

// chunk is the records of one transaction.
type chunk struct {
	parts    []*part
	manifest ledger.Builder
	// bytes and limit measure the records by their lines in the backup.
	bytes, limit int64
	count        int
	full         bool
}

// part is a chunk's records in one partition.
type part struct {
	*destination
	records []*record
	// planned is the offset up to which the log was read when the records were chosen, and
	// end the offset after the last copy.
	planned, end int64
}

// admit counts a record and lists it in the manifest, unless the chunk is full.
func (c *chunk) admit(d *destination, rec *record) bool {
	overLimit := c.count > 0 && c.bytes+rec.line().Length > c.limit
	c.full = overLimit || !c.manifest.Add(d.source, d.digest, rec.offset)
	if c.full {
		return false
	}
	c.bytes += rec.line().Length
	c.count++
	return true
}
