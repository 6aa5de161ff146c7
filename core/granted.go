package core

import (
	"bytes"
	"crypto/sha256"

	"github.com/edri-io/edri/internal/format/wire"
)

// Some operations look up their target only during apply, such as a run by its id, or a delayed event by its source and
// id. By then the target may differ from the target that the receiving node saw. So that node adds the caller's
// deferred rights (Right.Deferred) to the seal, and apply checks that they cover the actual target.
//
//	node that checks                 log                        apply
//	run 7 is of "mine": sealed  ──▶  run 7 of "payroll" begins
//	                                 signal to run 7       ──▶  "payroll" is not sealed: refused
//
// Apply only compares names and knows nothing of roles, so a later version is free to change how roles match.

// Granted is the encoded set of a caller's deferred rights. It is empty if the caller may do everything, or if no
// rights were sealed. It may be stored in rows.
//
//	1 version | 12 bytes of a SHA-256 for each right
type Granted []byte

const (
	grantedVersion = 1
	grantBytes     = 12
)

// Reset returns a Granted without any right. It reuses the memory of g.
func (g Granted) Reset() Granted { return append(g[:0], grantedVersion) }

// With adds a right if allows returns true for it, and reports whether it did. g must come from Reset. If the caller
// has the right for all names ("*"), With adds that wider right, which covers any target that apply finds.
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
