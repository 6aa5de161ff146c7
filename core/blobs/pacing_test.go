package blobs_test

import (
	"testing"

	"github.com/edri-io/edri/internal/format/blob"
)

// A put would otherwise give way to itself.
func TestAPutIsNoSmallCommit(t *testing.T) {
	n := setup(t)
	before := n.Core.SmallCommits()
	id := n.put("doc", content(2*blob.ChunkBytes), blob.Options{})
	if got := n.Core.SmallCommits() - before; got != 0 {
		t.Errorf("a put counts as %d small commits", got)
	}
	n.want(n.store.Delete(t.Context(), id), "")
	if got := n.Core.SmallCommits() - before; got != 1 {
		t.Errorf("a deletion counts as %d small commits, want 1", got)
	}
}
