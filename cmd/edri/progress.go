package main

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

// How often progress is shown: in place on a terminal, else a line each.
const (
	terminalInterval = 250 * time.Millisecond
	lineInterval     = 5 * time.Second
)

// progress shows how far a long command is. It is safe for concurrent use.
type progress struct {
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

func newProgress(out io.Writer, quiet bool) *progress {
	return &progress{out: out, quiet: quiet, terminal: onTerminal(unfiltered(out)), end: make(chan struct{})}
}

// start shows the result of text at intervals, until stop is called.
func (p *progress) start(text func(took time.Duration) string) {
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

func (p *progress) stop() {
	close(p.end)
	p.done.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ended = time.Now()
	p.clearLocked()
}

func (p *progress) elapsed() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.ended.Sub(p.began)
}

// line writes a line of its own, above the one that is shown in place.
func (p *progress) line(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clearLocked()
	fmt.Fprintf(p.out, format+"\n", args...)
}

func (p *progress) show(now time.Time) {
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

func (p *progress) clearLocked() {
	if p.shown {
		fmt.Fprint(unfiltered(p.out), "\r\x1b[K")
		p.shown = false
	}
}

// byteProgress shows how far bytes have come, on a line of its own.
type byteProgress struct {
	received, checked atomic.Int64
	lines             *progress
}

func newByteProgress(out io.Writer, quiet bool) *byteProgress {
	p := &byteProgress{lines: newProgress(out, quiet)}
	p.lines.start(func(took time.Duration) string {
		n := p.received.Load() + p.checked.Load()
		return fmt.Sprintf("received %s, checked %s, %.1f MiB/s", mebibytes(p.received.Load()), mebibytes(p.checked.Load()),
			float64(n)/(1<<20)/max(took.Seconds(), 0.001))
	})
	return p
}

func (p *byteProgress) stop() { p.lines.stop() }
