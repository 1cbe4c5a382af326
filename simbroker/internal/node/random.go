package node

import (
	"fmt"
	"math/rand/v2"
)

// chance is what a cluster leaves to chance outside of the controller, decided by
// its seed. It belongs to events.
type Random struct{ source *rand.Rand }

func newRandom(seed uint64) Random { return Random{rand.New(rand.NewPCG(seed, 1))} }

// uuid is a random one in its text form.
func (r Random) uuid() string {
	hi, lo := r.source.Uint64(), r.source.Uint64()
	hi = hi&^0xf000 | 0x4000
	lo = lo&^(3<<62) | 2<<62
	return fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", hi>>32, hi>>16&0xffff, hi&0xffff, lo>>48, lo&0xffffffffffff)
}

// nonce is a text that does not come twice.
func (r Random) Nonce() string {
	return fmt.Sprintf("%016x%016x", r.source.Uint64(), r.source.Uint64())
}
