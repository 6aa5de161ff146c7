package snapshot

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/edri-io/edri/consensus/transport"
)

func TestStagedSegmentsWaitForTheNextTransferButNotForEver(t *testing.T) {
	t.Parallel()
	s := NewStaging(t.TempDir(), nil)
	segment := transport.Segment{First: 5, Digest: [32]byte{1}}
	stage := func() {
		if err := os.WriteFile(s.Path(segment), []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	stage()
	for _, other := range []transport.Segment{{First: 5, Digest: [32]byte{2}}, {First: 6, Digest: segment.Digest}} {
		if s.has(other) {
			t.Errorf("%v counts as staged", other)
		}
	}
	now := s.used
	if err := s.Expire(now.Add(StagedTTL-time.Second), StagedTTL); err != nil || !s.has(segment) {
		t.Errorf("expired early, or %v", err)
	}
	leave := s.Use()
	if err := s.Expire(now.Add(24*time.Hour), StagedTTL); err != nil || !s.has(segment) {
		t.Errorf("expired while it is used, or %v", err)
	}
	if err := s.Clear(); err != nil || !s.has(segment) {
		t.Errorf("cleared while it is used, or %v", err)
	}
	leave()
	if err := s.Expire(s.used.Add(StagedTTL), StagedTTL); err != nil || s.has(segment) {
		t.Errorf("not expired, %v", err)
	}
	stage()
	if err := s.Clear(); err != nil || s.has(segment) {
		t.Errorf("not cleared, %v", err)
	}
}

func TestAFileIsLinkedOrCopied(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	from, to := filepath.Join(dir, "from"), filepath.Join(dir, "to")
	if err := LinkFile(nil, from, to); !os.IsNotExist(err) {
		t.Errorf("without the file: got %v", err)
	}
	if err := os.WriteFile(from, []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := LinkFile(nil, from, to); err != nil {
		t.Fatal(err)
	}
	// Where the name is taken there is no link, and the content is copied.
	if err := os.Remove(to); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(to, []byte("something else, longer"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := LinkFile(nil, from, to); err != nil {
		t.Fatal(err)
	}
	if b, err := os.ReadFile(to); err != nil || string(b) != "content" {
		t.Errorf("got %q, %v", b, err)
	}
}

func TestALaterTransferChecksTheNodesOwnSegmentsAgain(t *testing.T) {
	t.Parallel()
	s := NewStaging(t.TempDir(), nil)
	segment := transport.Segment{First: 5}
	s.SetOwnChecked(segment)
	if err := s.Clear(); err != nil || s.IsOwnChecked(segment) {
		t.Errorf("the segment still counts as checked, or %v", err)
	}
}
