package importer

import (
	"cmp"
	"context"
	"encoding/binary"
	"hash/crc32"
	"iter"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/readrights"
)

// history finds the events of an input that the cluster has and that its deduplication
// window does not find any more.
//
//	1 …… looked …… last-window …………… last
//	└ read here ┘          └─ the window ─┘
//
// The invariant of an import: when a batch is executed, every event of the history is in
// the window or was read here. The cluster holds each commit to it (Commit.unsearched). So
// no event is appended a second time, whatever has brought it there: an earlier version
// of the file, another name, another import at the same time, an earlier line of this input.
type history struct {
	cluster historian
	note    func(format string, args ...any)

	asked       bool // the cluster has told the next three fields
	window      uint64
	first, last event.Position // of the history, as far as this import knows
	looked      event.Position // up to here events are read

	// sources has the sources whose events are read. The empty name stands for all sources.
	sources map[string]bool
	known   knownEvents
}

// historian is the part of a client that a history needs.
type historian interface {
	Retention(context.Context, client.Consistency) (client.Retention, error)
	Fingerprints(context.Context, client.Query) iter.Seq2[client.Fingerprinted, error]
}

const (
	// slowRead is the number of events from which the user is told of a read.
	slowRead = 1_000_000
	// maxSources is how many sources are read one by one; for more, all events are.
	maxSources = 16
)

// find returns results for the lines whose events the history has: by index, the result
// that the cluster would give if its window were larger.
func (h *history) find(ctx context.Context, lines []line) (map[int]client.OpResult, error) {
	if err := h.reach(ctx); err != nil {
		return nil, err
	}
	return h.lookUp(ctx, lines)
}

// lookUp returns results for the lines whose events stand up to the position looked.
func (h *history) lookUp(ctx context.Context, lines []line) (map[int]client.OpResult, error) {
	if h.looked < max(h.first, 1) {
		return nil, nil // mostly: nothing is older than the window
	}
	found := make(map[int]client.OpResult)
	for i := range lines {
		stream, e, _ := lines[i].op.Appends()
		if err := h.cover(ctx, e.Source); err != nil {
			return nil, err
		}
		f := e.Fingerprint()
		content := contentOf(&f, cmp.Or(stream, e.Subject, e.Source))
		r, err := h.known.find(identityOf(&f), content)
		switch {
		case err != nil:
			return nil, err
		case r == 0:
		case r.content() == content:
			found[i] = client.OpResult{Appended: client.Appended{Position: r.position(), Duplicate: true}}
		default:
			found[i] = client.OpResult{Err: event.IDConflict(e.Source, e.ID, r.position())}
		}
	}
	return found, nil
}

// depth is how many batches may be under way: in a small window they would push each
// other's events out.
func (h *history) depth() int {
	if h.window < 8*maxUnderWay*maxBatchLines {
		return 1
	}
	return maxUnderWay
}

// reach reads on if events would leave the window before the next batch is executed. An
// eighth of the window is left for events that others append meanwhile: a batch that
// comes too late is refused.
func (h *history) reach(ctx context.Context) error {
	if err := h.ask(ctx); err != nil {
		return err
	}
	underway := event.Position((h.depth() + 1) * maxBatchLines)
	window := event.Position(h.window)
	if h.last+underway <= h.looked+window-window/8 {
		return nil
	}
	to := h.last
	if h.depth() > 1 {
		to = h.last + underway - window/4*3
	}
	return h.readTo(ctx, to)
}

// readTo reads the events of the sources that are known up to a position.
func (h *history) readTo(ctx context.Context, to event.Position) error {
	if to <= h.looked {
		return nil
	}
	if n := to - h.looked; n > slowRead {
		h.note("checking for duplicates among %d events that are older than the deduplication window", n)
	}
	for source := range h.sources {
		if err := h.read(ctx, client.Query{Source: source, From: h.looked + 1, To: to}); err != nil {
			return err
		}
	}
	h.looked = to
	return nil
}

// ask asks the cluster where its history begins and ends, unless that is known.
func (h *history) ask(ctx context.Context) error {
	if h.asked && h.depth() > 1 {
		return nil
	}
	r, err := h.cluster.Retention(ctx, client.Linearizable)
	if err != nil {
		return err
	}
	h.asked, h.window = true, r.Window
	h.first, h.last = r.First, max(h.last, r.Last)
	h.looked = max(h.looked, max(h.first, 1)-1)
	return nil
}

// overtaken says that the cluster has refused a batch: others have appended so much that
// the window begins behind the part that was searched.
func (h *history) overtaken() { h.asked = false }

// reached says how far the history was when a batch was executed.
func (h *history) reached(p event.Position) { h.last = max(h.last, p) }

// cover reads the events of a source, unless they were read. It reads the old ones too, because an
// event's time does not say when the event was committed.
func (h *history) cover(ctx context.Context, source string) error {
	if h.sources[source] || h.sources[""] {
		return nil
	}
	if len(h.sources) == maxSources {
		source = ""
	}
	if err := h.read(ctx, client.Query{Source: source, To: h.looked}); err != nil {
		return err
	}
	if h.sources == nil || source == "" {
		h.sources = make(map[string]bool)
	}
	h.sources[source] = true
	return nil
}

// read adds the selected events to the known ones. It passes over those that retention has deleted meanwhile.
func (h *history) read(ctx context.Context, q client.Query) error {
	q.MinPosition = q.To
	for f, err := range h.cluster.Fingerprints(readrights.WithNone(ctx), q) {
		if event.CodeOf(err) == event.CodeCompacted && event.AsError(err).First > q.From {
			q.From = event.AsError(err).First
			if q.From > q.To {
				return nil
			}
			return h.read(ctx, q)
		}
		if err != nil {
			return err
		}
		h.known.add(identityOf(&f.Fingerprint), newRecorded(f.Position, contentOf(&f.Fingerprint, f.Stream)))
	}
	return nil
}

// recorded is an event as it is kept here: its position, and 24 bits of its content.
type recorded uint64

const contentBits = 24

func newRecorded(p event.Position, content uint32) recorded {
	return recorded(uint64(p)<<contentBits | uint64(content))
}

func (r recorded) position() event.Position { return event.Position(r >> contentBits) }
func (r recorded) content() uint32          { return uint32(r & (1<<contentBits - 1)) }

func identityOf(f *event.Fingerprint) uint64 { return binary.BigEndian.Uint64(f.Identity[:]) }

// contentOf is of the content and the stream, since an event stands in one.
func contentOf[S ~string | ~[]byte](f *event.Fingerprint, stream S) uint32 {
	return (binary.BigEndian.Uint32(f.Content[:]) ^ crc32.ChecksumIEEE([]byte(stream))) & (1<<contentBits - 1)
}
