package node

import (
	"fmt"
	"math/rand/v2"
)

// Random is the seeded random source for everything except the controller. It is used
// only on the event loop.
type Random struct{ source *rand.Rand }

func newRandom(seed uint64) Random { return Random{rand.New(rand.NewPCG(seed, 1))} }

// uuid returns a random version 4 UUID as text.
func (r Random) uuid() string {
	hi, lo := r.source.Uint64(), r.source.Uint64()
	hi = hi&^0xf000 | 0x4000
	lo = lo&^(3<<62) | 2<<62
	return fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", hi>>32, hi>>16&0xffff, hi&0xffff, lo>>48, lo&0xffffffffffff)
}

// Nonce returns 128 random bits in hexadecimal.
func (r Random) Nonce() string {
	return fmt.Sprintf("%016x%016x", r.source.Uint64(), r.source.Uint64())
}
