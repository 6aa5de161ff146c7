package connector

import (
	"math"
	"time"
)

const (
	// minBatchBytes is the size of a stream's first batches, and of batches on the slowest lines.
	minBatchBytes = 4 << 10
	// fitSeconds is the time over which a line's rate is averaged. Socket buffers take a megabyte at once,
	// so over a short time every line looks fast.
	fitSeconds = 16
)

// fit sizes batches to about a second of their line. So events arrive steadily on a slow line, and a
// broken connection wastes little. The zero value is for a new stream.
type fit struct {
	rate float64 // bytes of rows a second
	at   time.Time
}

// taken notes that the line has taken a batch.
func (f *fit) taken(bytes int) {
	f.rate = f.presentRate() + float64(bytes)/fitSeconds
	f.at = time.Now()
}

// full returns the size that ends the next batch.
func (f *fit) full() int { return int(min(max(f.presentRate(), minBatchBytes), fullBatchBytes)) }

func (f *fit) presentRate() float64 { return f.rate * math.Exp(-time.Since(f.at).Seconds()/fitSeconds) }
