package access

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

const (
	// TokenPrefix begins every token, so that people and scanners know one when they see it.
	TokenPrefix = "edri_"
	// MaxTokens is how many tokens there can be.
	MaxTokens = 100_000
)

// Token is the hash of a token with its name, not the token itself.
type Token struct {
	Hash Key // SHA-256 of the token's text
	Name string
	Made time.Time
	Ends time.Time // zero: never
}

// Principal is who comes with the token. Several tokens may have one name.
func (t Token) Principal() string { return "token/" + t.Name }

// ID distinguishes tokens with the same name.
func (t Token) ID() string { return hex.EncodeToString(t.Hash[:4]) }

// tokens are all tokens, in parts by the first byte of their hash: a change copies one part.
type tokens [256]map[Key]Token

// set changes a token in a copy of its part, or takes it out.
func (ts *tokens) set(t Token, there bool) {
	part := &ts[t.Hash[0]]
	*part = with(*part, t.Hash, t, there)
}

// HashToken returns the hash by which the cluster knows a token.
func HashToken(token string) Key { return sha256.Sum256([]byte(token)) }

// Token returns the row of a token, false if it is unknown or has ended. Any goroutine may
// call it at any time.
func (a *Access) Token(token string, now time.Time) (Token, bool) {
	if !strings.HasPrefix(token, TokenPrefix) {
		return Token{}, false
	}
	hash := HashToken(token)
	t, found := a.known.Load().tokens[hash[0]][hash]
	return t, found && (t.Ends.IsZero() || now.Before(t.Ends))
}

// HasToken reports whether a token with this name exists, even if it has ended. It looks at all tokens.
func (a *Access) HasToken(name string) bool {
	for _, part := range &a.known.Load().tokens {
		for _, t := range part {
			if t.Name == name {
				return true
			}
		}
	}
	return false
}

// Expiring returns the tokens that end soon, and that no token with the same name outlasts. The first to end comes
// first. A token ends soon in the last sixth of its life, but not more than a week before its end. A token that was made
// for less than a day is meant to end, and does not count.
func (a *Access) Expiring(now time.Time) []Token {
	const day = 24 * time.Hour
	last := map[string]Token{}
	for _, part := range &a.known.Load().tokens {
		for _, t := range part {
			other, has := last[t.Name]
			if !has || t.Ends.IsZero() || !other.Ends.IsZero() && t.Ends.After(other.Ends) {
				last[t.Name] = t
			}
		}
	}
	var list []Token
	for _, t := range last {
		life, left := t.Ends.Sub(t.Made), t.Ends.Sub(now)
		if life >= day && left > 0 && left < min(7*day, life/6) {
			list = append(list, t)
		}
	}
	slices.SortFunc(list, func(a, b Token) int { return cmp.Or(a.Ends.Compare(b.Ends), strings.Compare(a.Name, b.Name)) })
	return list
}

// Tokens lists all tokens by name, and those of a name by when they were made.
func Tokens(v *core.View) (list []Token, err error) {
	err = rowsOf(v, kindToken, func(key, row []byte) error {
		t, err := parseToken(key, row)
		list = append(list, t)
		return err
	})
	slices.SortStableFunc(list, func(a, b Token) int {
		if c := strings.Compare(a.Name, b.Name); c != 0 {
			return c
		}
		return a.Made.Compare(b.Made)
	})
	return list, err
}

// tokenOp is operation 92: 1 hash, 2 name, 3 when it ends, in nanoseconds since 1970, 0 for never;
// and operation 93: 1 hash.
type tokenOp struct {
	hash []byte
	name string
	ends int64
}

func (o *tokenOp) encode() []byte {
	b := wire.AppendBytes(nil, 1, o.hash)
	b = wire.AppendBytes(b, 2, o.name)
	return wire.AppendUint(b, 3, uint64(o.ends))
}

func decodeToken(b []byte) (o tokenOp, err error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.hash)
		case 2:
			f.SetString(&o.name)
		case 3:
			f.SetInt64(&o.ends)
		default:
			f.Unknown()
		}
	}
	if f.Err() == nil && len(o.hash) != len(Key{}) {
		return o, fmt.Errorf("%w: a hash of %d bytes", wire.ErrMalformed, len(o.hash))
	}
	return o, f.Err()
}

// addToken executes operation 92.
func addToken(tx *core.Tx, o tokenOp) ([]byte, error) {
	at := kindToken.key(string(o.hash))
	row, err := tx.Get(at)
	if err != nil {
		return nil, err
	}
	if row != nil {
		if t, err := parseToken(o.hash, row); err != nil || t.Name == o.name { // a repeat
			return nil, err
		}
		return nil, event.Errorf(event.CodeExists, "the token exists already, under another name")
	}
	row = appendToken(nil, tx.Stamp(), o)
	if err := put(tx, at, true, row); err != nil {
		return nil, err
	}
	t, err := parseToken(o.hash, row)
	if err != nil {
		return nil, err
	}
	note(tx, func(next *known) { next.tokens.set(t, true) })
	return nil, auditToken(tx, typeTokenCreated, t)
}

// deleteToken executes operation 93.
func deleteToken(tx *core.Tx, o tokenOp) ([]byte, error) {
	at := kindToken.key(string(o.hash))
	row, err := tx.Get(at)
	if err != nil {
		return nil, err
	}
	if row == nil {
		return nil, event.Errorf(event.CodeNotFound, "the token does not exist")
	}
	t, err := parseToken(o.hash, row)
	if err != nil {
		return nil, err
	}
	if err := remove(tx, at); err != nil {
		return nil, err
	}
	tx.Forbid(core.Rights)
	note(tx, func(next *known) { next.tokens.set(t, false) })
	return nil, auditToken(tx, typeTokenDeleted, t)
}

// appendToken appends the row of a token:
//
//	1 version | BE8 stamp of the entry that made it | BE8 its end, 0 for none | name
func appendToken(dst []byte, stamp int64, o tokenOp) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, rowVersion), uint64(stamp))
	dst = binary.BigEndian.AppendUint64(dst, uint64(o.ends))
	return append(dst, o.name...)
}

func parseToken(key, row []byte) (Token, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	t := Token{Made: time.Unix(0, int64(r.BE8()))}
	if ends := int64(r.BE8()); ends != 0 {
		t.Ends = time.Unix(0, ends)
	}
	t.Name = string(r.Rest())
	if len(key) != len(t.Hash) {
		r.Fail()
	} else {
		t.Hash = Key(key)
	}
	return t, r.Done(errRow, "token")
}
