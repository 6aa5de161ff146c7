package blobs_test

import (
	"testing"
	"time"

	"github.com/edri-io/edri/internal/format/blob"
)

// A put would otherwise give way to itself.
func TestAPutIsNoSmallCommit(t *testing.T) {
	n := setup(t)
	before := n.Core.SmallCommitStamp()
	n.now += time.Second
	id := n.put("doc", content(2*blob.ChunkBytes), blob.Options{})
	if got := n.Core.SmallCommitStamp(); got != before {
		t.Errorf("after a put: got the stamp %d, want %d", got, before)
	}
	n.want(n.store.Delete(t.Context(), id), "")
	if got, want := n.Core.SmallCommitStamp(), n.Core.Meta().Stamp; got != want || got == before {
		t.Errorf("after a deletion: got the stamp %d, want the new stamp %d", got, want)
	}
}
