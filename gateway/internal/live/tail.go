package live

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

const (
	// restartPause is between two tails if one ends with an error that stays.
	restartPause = time.Second
	// idleSource has few events. The tail reads it to know how far the journal is.
	idleSource = "edri/"
	// typePurged is the type of the audit event of a purge. Its stream begins with idleSource.
	typePurged = "edri.stream.purged"
	// maxSources is how many a tail selects. A hub that needs more reads all events.
	maxSources = 100
)

// errWider ends a tail in whose place a wider one comes.
var errWider = errors.New("the hub follows more streams")

// follow is the goroutine that reads the journal.
func (h *Hub) follow() {
	for {
		err := h.tail()
		if h.ctx.Err() != nil {
			return
		}
		if errors.Is(err, errWider) {
			continue
		}
		h.cfg.Logger.Warn("follow the journal", "error", err)
		code := event.CodeOf(err)
		if code == event.CodeCompacted || code == event.CodeDenied {
			h.lost = code
		}
		if code == event.CodeUnauthenticated || code == event.CodeDenied {
			h.refuse(err) // only this goroutine replaces it
		}
		if timing.Sleep(h.ctx, restartPause) != nil {
			return
		}
	}
}

// tail follows the journal until an error stays. The client goes on at other nodes by itself.
func (h *Hub) tail() error {
	status, err := h.cfg.Client.Status(h.ctx)
	if err != nil {
		return err
	}
	if status.Epoch.IsZero() {
		return errors.New("the cluster has no state yet")
	}
	end := ID{status.Epoch, status.LastPosition}
	// The status has no positions for a role that may not see it, and may be older than the loss of a permission.
	if end.Position == 0 || h.lost == event.CodeDenied {
		if end, err = h.lastEventOf(h.ctx, status.Epoch); err != nil {
			return err
		}
	}
	ctx, stop := context.WithCancelCause(h.ctx)
	defer stop(nil)
	from := h.begin(end)
	number, sources := h.startTail(stop)
	q := client.Query{Epoch: from.Epoch, From: from.Position + 1}
	if len(sources) > 0 && !slices.Contains(sources, "") {
		q.StreamPrefixes = client.PrefixesOf(sources...)
	}
	r := h.cfg.Client.OpenTail(ctx, q)
	defer r.Close()
	r.OnProgress(func(at event.Position) { h.take(number, at, nil) })
	for r.Next() {
		e := r.Event()
		h.take(number, e.Position, &entry{id: ID{from.Epoch, e.Position}, path: pathOf(&e), recorded: e})
	}
	if errors.Is(context.Cause(ctx), errWider) {
		return errWider
	}
	return r.Err()
}

// startTail returns the number and the sources of a new tail, which stop ends.
func (h *Hub) startTail(stop context.CancelCauseFunc) (number int, sources []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.allowed.Err() != nil {
		h.allowed, h.refuse = context.WithCancelCause(context.Background())
	}
	h.number++
	h.stopTail = stop
	return h.number, slices.Clone(h.sources)
}

// cover has the tail read the events of the channels too. The memory begins anew, since it may lack
// some of them. The caller holds mu.
func (h *Hub) cover(channels []Channel) {
	before := len(h.sources)
	for _, c := range channels {
		source := c.source()
		if event.CheckStream("stream", source) != nil && source != "" {
			continue // there is no such stream, and the cluster would refuse the tail
		}
		if !slices.ContainsFunc(h.sources, func(s string) bool { return strings.HasPrefix(source, s) }) {
			h.sources = append(h.sources, source)
		}
	}
	if len(h.sources) == before {
		return
	}
	if len(h.sources) > maxSources {
		h.sources = []string{""}
	}
	h.memory.restart(h.memory.to)
	h.number++
	if h.stopTail != nil {
		h.stopTail(errWider)
	}
}

// begin returns after which place a tail goes on. If events may be missing before it, all that
// follow the hub are told to begin anew.
func (h *Hub) begin(now ID) ID {
	h.mu.Lock()
	defer h.mu.Unlock()
	before, lost := h.epoch, h.lost
	h.lost = ""
	if before == now.Epoch && lost == "" {
		return ID{before, h.memory.to}
	}
	h.epoch = now.Epoch
	h.memory.restart(now.Position)
	reset := &entry{id: now, reset: event.CodeEpochChanged}
	if before == now.Epoch {
		reset.reset = lost
	}
	for _, set := range h.index.watchers {
		tellAll(set, reset)
	}
	h.wake()
	return now
}

// take moves the hub on to a position. e is the event there, nil if the tail has none. A tail that
// another has replaced is not heard.
func (h *Hub) take(tail int, at event.Position, e *entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if tail != h.number || at <= h.memory.to {
		return
	}
	if e != nil {
		h.memory.add(e)
		h.index.tell(e)
	}
	h.memory.to = at
	if e != nil && e.recorded.Type == typePurged {
		h.refreshPurged(&e.recorded)
	}
	h.wake()
}

// refreshPurged refreshes the pages that may show events of a purged stream. The caller holds mu.
func (h *Hub) refreshPurged(audit *event.Recorded) {
	var purge struct{ Stream string }
	_ = json.Unmarshal(audit.Data, &purge) // the cluster has written it
	for path, watchers := range h.index.watchers {
		if stream, _, _ := strings.Cut(path, end); strings.HasPrefix(purge.Stream, stream) {
			h.poll(watchers)
		}
	}
}
