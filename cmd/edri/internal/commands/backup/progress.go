package backup

import (
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/cmd/edri/internal/output"
)

// byteProgress shows how far bytes have come, on a line of its own.
type byteProgress struct {
	received, checked atomic.Int64
	lines             *output.Progress
}

func newByteProgress(out io.Writer, quiet bool) *byteProgress {
	p := &byteProgress{lines: output.NewProgress(out, quiet)}
	p.lines.Start(func(took time.Duration) string {
		n := p.received.Load() + p.checked.Load()
		return fmt.Sprintf("received %s, checked %s, %.1f MiB/s", output.Mebibytes(p.received.Load()), output.Mebibytes(p.checked.Load()),
			float64(n)/(1<<20)/max(took.Seconds(), 0.001))
	})
	return p
}

func (p *byteProgress) stop() { p.lines.Stop() }
