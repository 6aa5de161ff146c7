package output

import (
	"fmt"
	"io"
	"sync"
	"time"
)

// How often progress is shown: in place on a terminal, else a line each.
const (
	terminalInterval = 250 * time.Millisecond
	lineInterval     = 5 * time.Second
)

// Progress shows how far a long command is. It is safe for concurrent use.
type Progress struct {
	out      io.Writer
	quiet    bool
	terminal bool
	end      chan struct{}
	done     sync.WaitGroup
	text     func(took time.Duration) string

	mu    sync.Mutex // guards the fields below, and out
	began time.Time
	ended time.Time
	shown bool // the terminal shows a line that the next one replaces
}

// NewProgress returns a Progress that writes to out. If quiet is set, only Line writes.
func NewProgress(out io.Writer, quiet bool) *Progress {
	return &Progress{out: out, quiet: quiet, terminal: OnTerminal(Unfiltered(out)), end: make(chan struct{})}
}

// Start shows the result of text at intervals, until stop is called.
func (p *Progress) Start(text func(took time.Duration) string) {
	p.text, p.began = text, time.Now()
	if p.quiet {
		return
	}
	interval := lineInterval
	if p.terminal {
		interval = terminalInterval
	}
	p.done.Go(func() {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for {
			select {
			case <-p.end:
				return
			case now := <-ticker.C:
				p.show(now)
			}
		}
	})
}

// Stop ends the updates and removes the progress line from a terminal.
func (p *Progress) Stop() {
	close(p.end)
	p.done.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ended = time.Now()
	p.clearLocked()
}

// Elapsed returns the time between Start and Stop.
func (p *Progress) Elapsed() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.ended.Sub(p.began)
}

// Line writes a line of its own, above the one that is shown in place.
func (p *Progress) Line(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clearLocked()
	fmt.Fprintf(p.out, format+"\n", args...)
}

func (p *Progress) show(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clearLocked()
	text := p.text(now.Sub(p.began))
	if p.terminal {
		fmt.Fprint(p.out, text)
		p.shown = true
		return
	}
	fmt.Fprintln(p.out, text)
}

func (p *Progress) clearLocked() {
	if p.shown {
		fmt.Fprint(Unfiltered(p.out), "\r\x1b[K")
		p.shown = false
	}
}
