package live

import (
	"context"
	"net/http"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/sse"
)

const (
	// renderPause is the least time between two renderings of a page.
	renderPause = 100 * time.Millisecond
	// failedPause is the time after one that failed. It doubles with each failure.
	failedPause    = time.Second
	maxFailedPause = time.Minute
)

// Page says how the blocks of a page are made.
type Page struct {
	// Name is the same for all clients whose blocks are the same: site version, URL and, if the
	// page shows the user, the user.
	Name string
	// Channels have every event that can change a block.
	Channels []Channel
	// Render returns the HTML of the page's blocks by their names, from data that was read with
	// MinPosition at or later. It may be called after the client's request is over. The error
	// not_found sends clients a reset. After other errors, Render is called again.
	Render func(ctx context.Context, at event.Position) (map[string]string, error)
}

// ServePage answers with the blocks of a page whenever they change, as text/event-stream:
//
//	event: blocks
//	id: EPOCH-POSITION
//	data: {"status": "<b>shipped</b>"}
//
// The client names the place that Now returned before the page was made, as for ServeEvents. Without
// it, it gets all blocks at once. An event reset means that the page must be loaded again. Changes
// that come fast are shown together, ten times a second at most.
func (h *Hub) ServePage(w http.ResponseWriter, r *http.Request, o Options, p Page) {
	h.serve(w, r, o, p.Channels, func(v *viewer, known bool) roomKeeper {
		if !known {
			v.at.Position = 0
		}
		return h.enter(pageName(p), p.Channels, func() roomKeeper { return newPage(h, p, v.at) })
	})
}

// page renders the blocks of a Page, once for all viewers.
type page struct {
	room
	render func(context.Context, event.Position) (map[string]string, error)

	// Under Hub.mu. HTML that was made at the position current or later shows the last change.
	current event.Position
	running bool // show

	// Under room.mu. Renderings are numbered: begun is the last one that began, shown the last one
	// that ended well, and wanted the latest that a viewer waits for.
	begun, shown, wanted uint32
	// The last rendering has a place and blocks. Their version rises when they differ from those before.
	at              ID
	blocks          map[string]string
	version, before uint32
	all, news       []byte // messages with all blocks, and with the changes since the version before
}

// newPage is called with the hub's lock, for a viewer whose page was made at a place.
func newPage(h *Hub, p Page, at ID) *page {
	made := &page{room: room{hub: h, name: pageName(p), channels: p.Channels}, render: p.Render, current: h.memory.to}
	if last, known := h.memory.lastChange(at.Position, p.Channels); known && at.Epoch == h.epoch {
		made.current = max(at.Position, last)
	}
	return made
}

func pageName(p Page) string { return "page " + p.Name }

func (p *page) changed(e *entry) {
	p.current = e.id.Position
	p.start()
}

func (p *page) mayHaveChanged(now ID) {
	p.current = max(p.current, now.Position)
	p.start()
}

// start has the page rendered if it is not being rendered already. The caller holds Hub.mu.
func (p *page) start() {
	if !p.running {
		p.running = true
		p.hub.tasks.Go(p.show)
	}
}

// show is the goroutine that renders the page until it is current.
func (p *page) show() {
	failed := timing.Backoff{First: failedPause, Max: maxFailedPause}
	for p.due() {
		pause := renderPause
		if err := p.renderOnce(); err != nil {
			p.hub.cfg.Logger.Warn("render live blocks", "page", p.name, "error", err)
			pause = failed.Next()
		}
		if timing.Sleep(p.hub.ctx, pause) != nil {
			return
		}
	}
}

// due reports whether show must go on. If so, a rendering begins.
func (p *page) due() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hub.mu.Lock()
	defer p.hub.mu.Unlock()
	p.running = len(p.viewers) > 0 && (p.shown < p.wanted || !p.at.covers(ID{p.hub.epoch, p.current}))
	if p.running {
		p.begun++
	}
	return p.running
}

func (p *page) renderOnce() error {
	free, err := p.hub.renders.take(p.hub.ctx)
	if err != nil {
		return err
	}
	defer free()
	at, err := p.hub.Now(p.hub.ctx)
	if err != nil {
		return err
	}
	blocks, err := p.render(p.hub.ctx, at.Position)
	gone := event.CodeOf(err) == event.CodeNotFound
	if err != nil && !gone {
		return err
	}
	p.publish(at, blocks, gone)
	return nil
}

// publish gives a rendering to the viewers, or a reset if the page is gone.
func (p *page) publish(at ID, blocks map[string]string, gone bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	changed := map[string]string{}
	for name, html := range blocks {
		if old, ok := p.blocks[name]; !ok || old != html {
			changed[name] = html
		}
	}
	p.shown, p.before, p.at, p.blocks = p.begun, p.version, at, blocks
	if len(changed) > 0 {
		p.version++
	}
	p.all, p.news = appendBlocks(nil, at, blocks), appendBlocks(nil, at, changed)
	if gone {
		p.all = sse.AppendReset(nil, sse.ID(at), event.CodeNotFound)
		p.news = p.all
	}
	p.each(func(v *viewer) bool {
		switch {
		case v.socket == nil:
			p.sendOff(v)
			return false
		case v.at.Epoch != at.Epoch:
			return p.hand(v, v.reset(at))
		case v.at.covers(at): // its page was made later
			return true
		case p.shown < v.first:
			p.wanted = max(p.wanted, v.first)
			return true
		}
		return p.hand(v, p.update(v))
	})
}

// update returns the blocks that bring a viewer to the last rendering, and moves it there.
func (p *page) update(v *viewer) []byte {
	b := p.all
	if v.version != 0 && v.version == p.before {
		b = p.news
	}
	v.at, v.version = p.at, p.version
	return b
}

func (p *page) catchUp(ctx context.Context, v *viewer) error {
	for {
		b, joined := p.join(v)
		if joined {
			return nil
		}
		if err := v.out.write(b); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
}

// join lets a viewer in, or returns the message that it must get before.
func (p *page) join(v *viewer) (missed []byte, joined bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hub.mu.Lock()
	defer p.hub.mu.Unlock()
	if v.first == 0 && v.version == 0 && v.at.Position > 0 {
		v.first = p.begun + 1 // its page may show newer data than any rendering so far
	}
	now := p.hub.now()
	switch {
	case v.at.Epoch != now.Epoch:
		return v.reset(now), false
	case v.at.Position >= p.current:
	case p.at.Epoch == now.Epoch && p.at.Position > v.at.Position && p.shown >= v.first:
		return p.update(v), false
	default:
		p.wanted = max(p.wanted, v.first)
		p.start() // for this viewer too
	}
	p.add(v)
	return nil, true
}

func (p *page) leave(v *viewer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.remove(v)
}

func (p *page) beat() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.each(func(v *viewer) bool { return p.check(v, []byte(beat)) })
}
