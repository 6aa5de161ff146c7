package connector

import (
	"math"
	"time"
)

const (
	// minBatchBytes is the size of the first batches that a link sends after it connects, and of batches on the slowest
	// networks.
	minBatchBytes = 4 << 10
	// fitSeconds is the time over which throughput is averaged. Socket buffers accept a megabyte at once, so every
	// network looks fast over a short time.
	fitSeconds = 16
)

// batchSizer sizes batches so that each takes about one second to send. So events arrive steadily on a slow network,
// and a broken connection wastes little. The zero value is ready for use.
type batchSizer struct {
	rate float64 // uncompressed bytes per second
	at   time.Time
}

// This method records that a batch of this size was sent.
func (f *batchSizer) taken(bytes int) {
	f.rate = f.presentRate() + float64(bytes)/fitSeconds
	f.at = time.Now()
}

// full returns the size at which the next batch is full.
func (f *batchSizer) full() int { return int(min(max(f.presentRate(), minBatchBytes), fullBatchBytes)) }

func (f *batchSizer) presentRate() float64 {
	return f.rate * math.Exp(-time.Since(f.at).Seconds()/fitSeconds)
}
