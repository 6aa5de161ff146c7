package core

import (
	"bytes"
	"crypto/sha256"

	"github.com/edri-io/edri/internal/format/wire"
)

// Some operations find the thing that they change only in apply: a run by its id, a delayed event by
// its source and id. Apply may find another thing than the node where the commit entered saw. So that
// node seals the deferred rights that the caller has (Right.Deferred), and apply asks whether the
// right to the thing that it found is among them.
//
//	node that checks                 log                        apply
//	run 7 is of "mine": sealed  ──▶  run 7 of "payroll" begins
//	                                 signal to run 7       ──▶  "payroll" is not sealed: refused
//
// Apply compares names and knows nothing of roles, so a later version may match them otherwise.

// Granted are the deferred rights that a caller has. Empty: the caller may do everything, or nobody
// has sealed any rights. Rows may keep it.
//
//	1 version | 12 bytes of a SHA-256 for each right
type Granted []byte

const (
	grantedVersion = 1
	grantBytes     = 12
)

// Reset returns a Granted without any right. It reuses the memory of g.
func (g Granted) Reset() Granted { return append(g[:0], grantedVersion) }

// With adds a right if allows knows it, and reports whether it did. g must come from Reset.
// A caller with the right to all names gets that right, so that any thing that apply finds is covered.
func (g Granted) With(r Right, allows func(Right) bool) (Granted, bool) {
	for _, name := range [...]string{"*", r.Name} {
		r.Name = name
		if allows(r) {
			if sum := grantOf(r); !g.has(sum) {
				g = append(g, sum[:]...)
			}
			return g, true
		}
	}
	return g, false
}

// Allows reports whether the caller has a deferred right.
func (g Granted) Allows(verb Verb, object Object, name string) bool {
	return len(g) == 0 || g.has(grantOf(Right{Verb: verb, Object: object, Name: "*"})) ||
		g.has(grantOf(Right{Verb: verb, Object: object, Name: name}))
}

func (g Granted) has(sum [grantBytes]byte) bool {
	for rest := g[1:]; len(rest) >= grantBytes; rest = rest[grantBytes:] {
		if bytes.Equal(rest[:grantBytes], sum[:]) {
			return true
		}
	}
	return false
}

func grantOf(r Right) [grantBytes]byte {
	var space [128]byte
	sum := sha256.Sum256(append(wire.AppendText(wire.AppendText(space[:0], r.Verb), r.Object), r.Name...))
	return [grantBytes]byte(sum[:])
}

// Granted returns the deferred rights of the commit's caller.
func (t *Tx) Granted() Granted {
	if t.granted == nil {
		return nil
	}
	return *t.granted
}

// As returns the same transaction with the rights of an earlier caller, for work on its behalf.
func (t *Tx) As(g Granted) *Tx {
	as := *t
	as.granted = &g
	return &as
}
