package machine

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strconv"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
)

// seeds derives random numbers and ids from a run's seed, so that each replay gets the same.
type seeds struct {
	random *rand.Rand // nil until the code asks for it

	// The parts of the machine that it uses.
	begun  *run.Started
	calls  *callLog
	replay *replay
	rules  *rules
	run    *run.Run
}

// Random implements workflows.Random.
func Random(ctx Context) *rand.Rand {
	ctx.s.m.enterChanging() // drawing a number changes the run's state
	return ctx.s.m.seeds.seed()
}

// seed returns the run's random number generator, and creates it on first use.
func (s *seeds) seed() *rand.Rand {
	if s.random == nil {
		seed, _ := strconv.ParseUint(s.begun.Seed, 10, 64) // an invalid seed is 0
		s.random = rand.New(rand.NewPCG(seed, 0x9e3779b97f4a7c15))
	}
	return s.random
}

// idOf returns the default ID of a child or spawned run. seq is the number of the operation that starts it.
func (s *seeds) idOf(seq uint64) string {
	own := fmt.Sprintf("/%08x", uint32(s.seedOf(seq)))
	return errortext.Cut(s.run.ID, run.MaxRunID-len(own)) + own
}

// lastingIDOf returns the default ID for a run that outlives a reset of this run, such as a spawned run. After a
// reset it returns a different ID, because the first ID is still in use.
func (s *seeds) lastingIDOf(kind string, seq uint64) string {
	switch key := s.calls.ids.key; {
	case key == keyOr(s.begun.Key, s.begun.Seed, 0): // there was no reset
	case s.replay.recorded(kind, seq):
		return identityOf(s.replay.expected[0].data).ID
	case s.rules.hashed():
		// Use a new ID only if the run makes its effect ids from hashes. Other runs must compute the same ID as
		// the release that began them.
		return s.idOf(seq ^ binary.BigEndian.Uint64(key[:]))
	}
	return s.idOf(seq)
}

// seedOf derives a pseudo-random number from the run's seed and an operation's sequence number.
func (s *seeds) seedOf(seq uint64) uint64 {
	x := mix(uint64(len(s.begun.Seed)))
	for _, c := range []byte(s.begun.Seed) {
		x = mix(x ^ uint64(c))
	}
	return mix(x ^ seq)
}

// mix scrambles the bits of x, with the final step of the random number generator splitmix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// jitter returns a pseudo-random number in [0, 1) for the operation's current attempt. Each replay gets the
// same number.
func (s *seeds) jitter(o *Op) float64 {
	seed, _ := strconv.ParseUint(s.begun.Seed, 10, 64)
	return rand.New(rand.NewPCG(seed, o.seq<<16|uint64(o.attempt))).Float64()
}
