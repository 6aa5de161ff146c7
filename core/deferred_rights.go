package core

import (
	"bytes"
	"crypto/sha256"

	"github.com/edri-io/edri/internal/format/wire"
)

// Some operations look up their target only when they are applied, such as a run by its id, or a delayed event by its
// source and id. By then the target may differ from the target that the receiving node saw. So that node adds the
// caller's relevant permissions to the commit (it "seals" them), and Apply checks that they cover the actual target.
// These permissions are called deferred rights (Right.Deferred).
//
//	node that checks                 log                        apply
//	run 7 is of "mine": sealed  ──▶  run 7 of "payroll" begins
//	                                 signal to run 7       ──▶  "payroll" is not sealed: refused
//
// Apply only compares names and knows nothing of roles, so a later version is free to change how roles match.

// Granted is an encoded set of a caller's permissions. A commit carries the set, so that the permissions can be checked
// when the commit is applied. It is empty if the caller may do everything, or if the commit carries no permissions.
// State machines may store it in rows. The stored layout is:
//
//	1 version | 12 bytes of a SHA-256 for each permission
type Granted []byte

const (
	grantedVersion = 1
	grantBytes     = 12
)

// Reset returns a set that grants no permission. It reuses the memory of g.
func (g Granted) Reset() Granted { return append(g[:0], grantedVersion) }

// With adds a permission to the set if the callback confirms that the caller has it. It reports whether it added the
// permission. The set must come from Reset.
//
// If the caller has the permission for all names ("*"), that wider permission is added. It covers any object that the
// commit turns out to affect.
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

// Allows reports whether the set permits an action on the named object.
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

// Granted returns the caller's permissions that the commit carries, so that an operation can check them against the
// object that it finds.
func (t *Tx) Granted() Granted {
	if t.granted == nil {
		return nil
	}
	return *t.granted
}

// As returns the same transaction, but with the given permissions. Use it for work on behalf of an earlier caller.
func (t *Tx) As(g Granted) *Tx {
	as := *t
	as.granted = &g
	return &as
}
