package access

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/ops"
)

func TestRevokedKeysAreRefusedUntilTheyAreRestored(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	a, b := Key{1}, Key{2}
	if n.rights.Revoked(a) {
		t.Error("a key is revoked in a new cluster")
	}
	n.must(Revoke(t.Context(), n, a, "laptop of ann"))
	n.must(Revoke(t.Context(), n, b, ""))
	check := func(wantA, wantB bool) {
		t.Helper()
		if gotA, gotB := n.rights.Revoked(a), n.rights.Revoked(b); gotA != wantA || gotB != wantB {
			t.Errorf("revoked are %v and %v, want %v and %v", gotA, gotB, wantA, wantB)
		}
	}
	check(true, true)
	n.reopen()
	check(true, true)
	n.must(Restore(t.Context(), n, b))
	check(true, false)
	n.wantCode(Restore(t.Context(), n, b), event.CodeNotFound)
	n.reopen()
	check(true, false)

	v := n.core.View()
	defer v.Close()
	list, err := RevokedKeys(v)
	if want := []RevokedKey{{Key: a, Name: "laptop of ann", At: time.Unix(0, 3)}}; err != nil || !slices.Equal(list, want) {
		t.Errorf("the list is %v, %v, want %v", list, err, want)
	}
}

func TestNameOfARevokedKeyIsChecked(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.wantCode(Revoke(t.Context(), n, Key{1}, strings.Repeat("n", event.MaxNameBytes+1)), event.CodeTooLarge)
	n.wantCode(Revoke(t.Context(), n, Key{1}, "two\nlines"), event.CodeInvalid)
	if n.rights.Revoked(Key{1}) {
		t.Error("the key was revoked nevertheless")
	}
}

func TestRevokedKeysHaveALimit(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	n := newNode(t)
	var commits [][]byte
	for i := range MaxRevoked {
		o := revokeOp{key: binary.BigEndian.AppendUint32(make([]byte, 28), uint32(i))}
		commits = append(commits, core.InternalCommit(ops.RevokeKey, o.encode(), 0))
	}
	n.entry(commits...)
	n.reopen() // faster than MaxRevoked notes
	n.wantCode(Revoke(t.Context(), n, Key{1}, ""), event.CodeQuotaExceeded)
	n.must(Revoke(t.Context(), n, Key{}, "the first one, again"))
	n.must(Restore(t.Context(), n, Key{}))
	n.must(Revoke(t.Context(), n, Key{1}, ""))
}

func FuzzRevokeOp(f *testing.F) {
	f.Add((&revokeOp{key: make([]byte, 32), name: []byte("name"), restore: true}).encode())
	f.Add([]byte{10, 1, 1})
	f.Fuzz(func(t *testing.T, b []byte) {
		o, err := decodeRevoke(b)
		if err != nil {
			return
		}
		again, err := decodeRevoke(o.encode())
		if err != nil || !bytes.Equal(again.key, o.key) || !bytes.Equal(again.name, o.name) || again.restore != o.restore {
			t.Errorf("%x is %v, and again %v, %v", b, o, again, err)
		}
	})
}
