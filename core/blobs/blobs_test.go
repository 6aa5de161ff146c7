package blobs_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/internal/format/blob/blobio"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
)

// node has the machine of blobs, and a second machine that calls it and counts the events to which it could react.
type node struct {
	*machinetest.Node
	test    *testing.T
	store   blobs.Store
	now     time.Duration
	runs    map[string]bool
	reacted int
}

// The operations of the second machine.
const (
	freeRunID   = ops.MachineLast
	deleteUnder = ops.SecondLast
)

func setup(t *testing.T) *node {
	t.Parallel()
	n := &node{test: t, now: time.Hour, runs: map[string]bool{}}
	table := timers.New()
	m := blobs.New(table, blobs.Runs{
		Exists: func(_ *core.Tx, id string) (bool, error) { return n.runs[id], nil },
		Origin: func(*core.Tx, string) (uint64, []string, error) { return 1, nil, nil },
	})
	text := func(b []byte) (string, error) { return string(b), nil }
	other := core.StateMachine{
		Name: "other",
		Ops: []core.Row{
			core.Op(freeRunID, "free", text, nil, func(tx *core.Tx, id string) ([]byte, error) { return nil, m.RunIDFreed(tx, id) }),
			core.Op(deleteUnder, "delete", text, nil, func(tx *core.Tx, prefix string) ([]byte, error) {
				return nil, m.DeleteUnder(tx, prefix, 10)
			}),
		},
		Reacts:   func(*core.Tx) (bool, error) { return true, nil },
		Appended: func(*core.Tx, core.Appended) error { n.reacted++; return nil },
	}
	n.Node = machinetest.Open(t, t.TempDir(), event.Epoch{1}, func() int64 { return int64(n.now) }, table, m, other)
	t.Cleanup(func() { _ = n.Core.Close() })
	n.store = blobs.Store{Node: n}
	n.want(n.commit(core.LeadCommit("n1", n.Epoch, 0)), "")
	n.want(n.commit(core.FeatureCommit(core.FeatureLevel, 0)), "")
	return n
}

func (n *node) commit(sealed []byte) error {
	if e := n.Apply(sealed).Error; e != nil {
		return event.Errorf(event.Code(e.Code), "%s", e.Message)
	}
	return nil
}

func (n *node) Propose(_ context.Context, op uint32, body []byte) error {
	return n.commit(machinetest.LeaderCommit(op, body))
}

func (n *node) ProposeBulk(ctx context.Context, op uint32, body []byte) error {
	return n.Propose(ctx, op, body)
}

func (n *node) Await(context.Context, bool, event.Position) error { return nil }

func (n *node) View() *core.View { return n.Core.View() }

func (n *node) want(err error, code event.Code) {
	n.test.Helper()
	if got := event.CodeOf(err); got != code {
		n.test.Fatalf("got %v, want the code %q", err, code)
	}
}

// pass lets time pass, and fires the timers that are due.
func (n *node) pass(d time.Duration) {
	n.now += d
	for range 3 { // a timer may set another
		n.want(n.Propose(n.test.Context(), ops.Fire, wire.AppendUint(nil, 1, 1000)), "")
	}
}

// try puts content whose size is not known beforehand.
func (n *node) try(name string, data []byte, o blob.Options) (blob.Blob, error) {
	return blobio.Put(n.test.Context(), n.store, name, bytes.NewBuffer(data), o)
}

func (n *node) put(name string, data []byte, o blob.Options) string {
	n.test.Helper()
	b, err := n.try(name, data, o)
	n.want(err, "")
	return b.ID
}

func (n *node) get(id string) ([]byte, error) {
	r, err := blobio.Open(n.test.Context(), n.store, id)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

func (n *node) wantBlob(id string, want []byte) {
	n.test.Helper()
	if got, err := n.get(id); err != nil || !bytes.Equal(got, want) {
		n.test.Fatalf("blob %s: got %d bytes and %v, want %d equal bytes", id, len(got), err, len(want))
	}
}

func (n *node) wantAbsent(id string) {
	n.test.Helper()
	_, err := n.get(id)
	n.want(err, event.CodeNotFound)
}

// wantOnly checks that the totals and the journal hold these blobs, and no upload.
func (n *node) wantOnly(contents ...[]byte) {
	n.test.Helper()
	v := n.View()
	defer v.Close()
	size, chunks := int64(len(bytes.Join(contents, nil))), int64(0)
	for r := v.Journal().Read(log.Query{WithBlobChunks: true}); r.Next(); {
		if record := r.Record(); record.IsBlobChunk() {
			data, err := v.Journal().BlobChunk(record.Position)
			n.want(err, "")
			chunks += int64(len(data))
		}
	}
	got, err := blobs.UsageOf(v)
	if want := (blob.Usage{Bytes: size, Quota: got.Quota, Blobs: int64(len(contents))}); err != nil || got != want || chunks != size {
		n.test.Fatalf("got %+v, %v and %d bytes of chunks, want %+v", got, err, chunks, want)
	}
	for pin := range v.Pins("blobs", core.Pin{}, v.Mark.Last+2) {
		if len(contents) == 0 {
			n.test.Fatalf("position %d is still pinned", pin.Position)
		}
	}
}

func content(size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(data)
	return data
}

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

var upload = blob.Upload{Name: "doc", Key: "0123456789abcdef"}

func TestEveryRangeOfABlobIsRead(t *testing.T) {
	n := setup(t)
	data := content(5*blob.ChunkBytes + 7)
	id := n.put("doc", data, blob.Options{})
	n.Reopen()
	n.wantBlob(id, data)
	for _, offset := range []int{0, 1, log.BlobRecordBytes - 1, log.BlobRecordBytes, blob.ChunkBytes - 1, blob.ChunkBytes, len(data) - 1, len(data), len(data) + 1} {
		for _, length := range []int{0, 1, 2, blob.ChunkBytes, blob.MaxReadBytes} {
			_, got, err := n.store.Read(t.Context(), id, int64(offset), length)
			if want := data[min(offset, len(data)):min(offset+length, len(data))]; err != nil || !bytes.Equal(got, want) {
				t.Errorf("%d bytes at %d: got %d bytes and %v, want %d equal bytes", length, offset, len(got), err, len(want))
			}
		}
	}
}

func TestOnlyAWholeUploadBecomesABlobAndEveryCallMayBeRepeated(t *testing.T) {
	n, ctx := setup(t), t.Context()
	data := content(blob.ChunkBytes + 3)
	finish := func(size int) error {
		_, err := n.store.Finish(ctx, upload, int64(size), digest(data))
		return err
	}
	for range 2 {
		_, err := n.store.Begin(ctx, upload, blob.Options{})
		n.want(err, "")
		n.want(n.store.Write(ctx, upload, 1, data[blob.ChunkBytes:]), "")
	}
	n.want(finish(len(data)), event.CodeInvalid)
	n.want(finish(3), event.CodeInvalid)
	n.want(n.store.Write(ctx, upload, 0, data[:blob.ChunkBytes]), "")
	n.wantAbsent("doc/" + digest(data))
	n.want(finish(len(data)), "")
	n.want(finish(len(data)), "")
	n.want(n.store.Abort(ctx, upload), "")
	n.wantBlob("doc/"+digest(data), data)
	n.put("doc", data, blob.Options{})
	n.wantOnly(data)
}

func TestARefusedPutLeavesNothingBehind(t *testing.T) {
	n, ctx := setup(t), t.Context()
	kept := content(100)
	n.put("kept", kept, blob.Options{})
	n.want(n.store.SetQuota(ctx, 3*blob.ChunkBytes), "")
	unread := iotest.ErrReader(errors.New("the content was read"))
	cut := io.MultiReader(bytes.NewReader(content(blob.ChunkBytes+5)), iotest.ErrReader(io.ErrUnexpectedEOF))
	for _, c := range []struct {
		content io.Reader
		options blob.Options
		want    event.Code
	}{
		{unread, blob.Options{Size: blob.MaxBytes + 1}, event.CodeTooLarge},
		{unread, blob.Options{Size: 3 * blob.ChunkBytes}, event.CodeQuotaExceeded},
		{unread, blob.Options{WithRun: "nobody"}, event.CodeNotFound},
		{rand.NewChaCha8([32]byte{}), blob.Options{}, event.CodeQuotaExceeded}, // it has no end
		{strings.NewReader("short"), blob.Options{Size: 6}, event.CodeInvalid},
		{strings.NewReader("changed"), blob.Options{SHA256: digest(kept)}, event.CodeInvalid},
		{cut, blob.Options{}, event.CodeInternal},
	} {
		_, err := blobio.Put(ctx, n.store, "doc", c.content, c.options)
		n.want(err, c.want)
		n.wantOnly(kept)
	}
	// The node cleans up even if the caller does not.
	_, err := n.store.Begin(ctx, upload, blob.Options{})
	n.want(err, "")
	n.want(n.store.Write(ctx, upload, 0, content(blob.ChunkBytes)), "")
	n.want(n.store.Write(ctx, upload, blob.MaxBytes/blob.ChunkBytes, []byte{1}), event.CodeTooLarge)
	n.wantOnly(kept)
}

func TestAReaderRefusesContentWithAnotherDigest(t *testing.T) {
	n, ctx := setup(t), t.Context()
	_, err := n.store.Begin(ctx, upload, blob.Options{})
	n.want(err, "")
	n.want(n.store.Write(ctx, upload, 0, []byte("wrong")), "")
	b, err := n.store.Finish(ctx, upload, 5, digest([]byte("right")))
	n.want(err, "")
	if got, err := n.get(b.ID); err == nil || len(got) > 0 {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestAnUploadIsDeletedAnHourAfterItsLastWrite(t *testing.T) {
	n, ctx := setup(t), t.Context()
	_, err := n.store.Begin(ctx, upload, blob.Options{})
	n.want(err, "")
	for index := range 3 {
		n.pass(59 * time.Minute)
		n.want(n.store.Write(ctx, upload, index, content(blob.ChunkBytes)), "")
	}
	n.pass(time.Hour)
	n.wantOnly()
	n.want(n.store.Write(ctx, upload, 3, []byte{1}), event.CodeNotFound)
}

func TestARepeatRenewsTheTTL(t *testing.T) {
	n := setup(t)
	data := content(10)
	id := n.put("doc", data, blob.Options{TTL: 2 * time.Hour})
	n.pass(time.Hour)
	n.put("doc", nil, blob.Options{TTL: 2 * time.Hour, SHA256: digest(data)})
	n.put("doc", data, blob.Options{TTL: time.Second})
	n.pass(119 * time.Minute)
	n.wantBlob(id, data)
	n.pass(time.Minute)
	n.wantOnly()

	// The timer of a deleted blob does not end its successor.
	n.put("doc", data, blob.Options{TTL: time.Minute})
	n.want(n.store.Delete(t.Context(), id), "")
	n.put("doc", data, blob.Options{})
	n.pass(2 * time.Hour)
	n.wantOnly(data)
}

func TestABlobLivesAsLongAsAnyOfItsPutsHasAskedFor(t *testing.T) {
	n := setup(t)
	data := content(10)
	// t is a ttl, a and b are runs, and - is no lifetime.
	options := map[rune]blob.Options{'t': {TTL: time.Hour}, 'a': {WithRun: "a"}, 'b': {WithRun: "b"}, '-': {}}
	for _, puts := range []string{"tab", "bat", "atb", "t-", "ab-", "-tab"} {
		for _, ends := range []string{"tab", "bat", "atb"} {
			n.runs["a"], n.runs["b"] = true, true
			var id string
			for _, kind := range puts {
				id = n.put("doc", data, options[kind])
			}
			for _, kind := range ends {
				n.wantBlob(id, data)
				if kind == 't' {
					n.pass(time.Hour)
					continue
				}
				n.runs[string(kind)] = false
				n.want(n.Propose(t.Context(), freeRunID, []byte{byte(kind)}), "")
				n.pass(0)
			}
			if strings.Contains(puts, "-") {
				n.wantBlob(id, data)
				n.want(n.commit(core.SettingCommit(core.SettingRetentionEvents, 1000, 0)), event.CodeInvalid)
				n.want(n.store.Delete(t.Context(), id), "")
			}
			n.wantOnly()
		}
	}
	v := n.View()
	defer v.Close()
	it := v.Scan("blobs", nil, []byte("t"), false)
	defer it.Close()
	if it.Next() {
		t.Errorf("the row %q is left", it.Key())
	}
	n.want(n.commit(core.SettingCommit(core.SettingRetentionEvents, 1000, 0)), "")
}

func TestAStalledUploadGivesWayOnlyToAPutOfItsNameThatNeedsTheRoom(t *testing.T) {
	n, ctx := setup(t), t.Context()
	data := content(2 * blob.ChunkBytes)
	n.want(n.store.SetQuota(ctx, 3*blob.ChunkBytes), "")
	for _, size := range []int64{int64(len(data)), 0} {
		_, err := n.store.Begin(ctx, upload, blob.Options{Size: int64(len(data))})
		n.want(err, "")
		n.want(n.store.Write(ctx, upload, 0, data[:blob.ChunkBytes]), "")
		refused := func(name string, size int64) {
			t.Helper()
			_, err := n.try(name, data, blob.Options{Size: size})
			n.want(err, event.CodeQuotaExceeded)
		}
		refused("doc", size) // the upload is still under way
		n.pass(10 * time.Second)
		refused("other", size)
		_, err = n.try("doc", data, blob.Options{Size: size, TTL: time.Hour})
		n.want(err, event.CodeQuotaExceeded) // the stalled put could otherwise finish with a blob that expires
		refused("doc", 4*blob.ChunkBytes)
		n.want(n.store.Delete(ctx, n.put("doc", data[:1], blob.Options{Size: 1})), "")
		n.want(n.store.Write(ctx, upload, 0, data[:blob.ChunkBytes]), "") // which shows that it is still there
		id := n.put("doc", data, blob.Options{Size: size})
		n.wantOnly(data)
		n.want(n.store.Delete(ctx, id), "")
	}
}

func TestAnEarlyStalledUploadGivesWayWhileAPutOfUnknownSizeGrows(t *testing.T) {
	n, ctx := setup(t), t.Context()
	data := content(3 * blob.ChunkBytes)
	n.want(n.store.SetQuota(ctx, 3*blob.ChunkBytes), "")
	_, err := n.store.Begin(ctx, upload, blob.Options{})
	n.want(err, "")
	n.want(n.store.Write(ctx, upload, 0, data[:blob.ChunkBytes]), "")
	n.pass(10 * time.Second)
	n.put("doc", data, blob.Options{})
	n.wantOnly(data)
}

func TestBlobsEndWithTheLastRunOfTheirID(t *testing.T) {
	n := setup(t)
	n.runs["r"], n.runs["r2"] = true, true
	other := content(5)
	n.put("doc", other, blob.Options{WithRun: "r2"})
	var last string
	for i := range 150 {
		last = n.put("doc", []byte{byte(i)}, blob.Options{WithRun: "r"})
	}
	n.want(n.Propose(t.Context(), freeRunID, []byte("r")), "")
	n.pass(0) // a new run has taken the id
	n.wantBlob(last, []byte{149})
	n.runs["r"] = false
	n.want(n.Propose(t.Context(), freeRunID, []byte("r")), "")
	n.pass(0)
	n.wantOnly(other)
}

func TestDeleteUnderTakesBlobsAndUploadsOfOnePrefix(t *testing.T) {
	n := setup(t)
	n.put("doc", content(1), blob.Options{})
	n.put("doc2", content(2), blob.Options{})
	_, err := n.store.Begin(t.Context(), upload, blob.Options{Size: 5})
	n.want(err, "")
	n.want(n.Propose(t.Context(), deleteUnder, []byte("doc/")), "")
	n.wantOnly(content(2))
}

func TestNoReaderAndNoMachineSeesChunks(t *testing.T) {
	n := setup(t)
	n.put("doc", content(2*blob.ChunkBytes), blob.Options{})
	n.Reopen()
	n.put("doc", content(1), blob.Options{})
	if n.reacted > 0 {
		t.Errorf("a machine has reacted to %d chunks", n.reacted)
	}
	v := n.View()
	defer v.Close()
	for _, journal := range []*log.View{v.Journal(), v.Journal().WithPurged()} {
		for _, q := range []log.Query{{}, {Reverse: true}, {Stream: log.BlobStream}, {Types: []string{log.BlobChunkType}}} {
			r := journal.Read(q)
			if r.Next() || r.Err() != nil {
				t.Errorf("%+v: got position %d, %v", q, r.Position(), r.Err())
			}
			r.Close()
		}
		for p := range event.Position(3) {
			_, err := journal.Get(p + 1)
			n.want(err, event.CodeCompacted)
		}
	}
}

func TestNoRetentionDeletesALivingBlob(t *testing.T) {
	n := setup(t)
	old, data := n.put("old", content(1), blob.Options{}), content(2*blob.ChunkBytes)
	id := n.put("doc", data, blob.Options{})
	n.want(n.store.Delete(t.Context(), old), "")
	last := n.Core.Meta().Mark.Last
	for _, rule := range []core.Rule{{StreamPrefix: log.BlobStream, Age: time.Second}, {TypePrefix: "edri.blob", Age: time.Second}} {
		n.want(n.commit(core.SetRuleCommit(rule, 0)), "")
		rule.Through = last
		n.want(n.commit(core.PassRulesCommit([]core.Rule{rule}, 0)), "")
	}
	n.want(n.commit(core.PurgeCommit(log.BlobStream, event.Revision(last+1), last, 0)), "")
	n.want(n.commit(core.RetainCommit(last+1, 0)), "")
	n.Reopen()
	n.wantBlob(id, data)
	v := n.View()
	defer v.Close()
	if first, ruled := v.Journal().First(), v.Journal().Ruled(); first != 2 || ruled != last {
		t.Errorf("the journal begins at %d and rules have reached %d, want 2 and %d", first, ruled, last)
	}
}

func TestAClusterWideLimitAndALastingBlobExcludeEachOther(t *testing.T) {
	n := setup(t)
	limit := core.SettingCommit(core.SettingRetentionEvents, 1000, 0)
	id := n.put("doc", content(1), blob.Options{})
	n.want(n.commit(limit), event.CodeInvalid)
	n.want(n.store.Delete(t.Context(), id), "")
	n.want(n.commit(limit), "")
	_, err := n.try("doc", content(1), blob.Options{})
	n.want(err, event.CodeInvalid)
	n.put("doc", content(1), blob.Options{TTL: time.Hour})
}

// interrupted is a store whose caller gives up while the answer to Begin is on its way.
type interrupted struct {
	blobs.Store
	cancel func()
}

func (s interrupted) Begin(ctx context.Context, u blob.Upload, o blob.Options) (*blob.Info, error) {
	_, err := s.Store.Begin(ctx, u, o)
	s.cancel()
	return nil, cmp.Or(err, ctx.Err())
}

func TestAPutThatIsInterruptedAtItsBeginningFreesTheQuota(t *testing.T) {
	n := setup(t)
	ctx, cancel := context.WithCancel(t.Context())
	if _, err := blobio.Put(ctx, interrupted{n.store, cancel}, "doc", bytes.NewReader(content(100)), blob.Options{}); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want the cancellation", err)
	}
	n.wantOnly()
}
