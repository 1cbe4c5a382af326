package backup

import (
	"errors"
	"os"

	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

// AddProofs adds the proofs in the file's headers to a set. source names the file.
func (f *File) AddProofs(kept *proof.Set, source string) {
	for _, t := range f.Transactions {
		if t.Proof != nil {
			kept.AddEncoded(source, t.Proof)
		}
	}
}

// ReadProofs adds the proofs of a backup, or of anything that proof.Set.ReadPath reads. The
// error means that the path cannot be opened.
func ReadProofs(kept *proof.Set, path string) error {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return kept.ReadPath(path) // a pipe can be read only once
	}
	f, err := Open(path)
	switch {
	case err == nil:
		f.AddProofs(kept, path)
		return f.Close()
	case errors.Is(err, errDamaged):
		kept.Reject(path, errDamaged)
		return nil
	case errors.Is(err, ErrIncomplete):
		kept.Reject(path, proof.ErrTruncated)
		return nil
	}
	return kept.ReadPath(path)
}
