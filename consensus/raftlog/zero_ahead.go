package raftlog

const (
	// zeroAheadBytes is how many zeros are written at a time after the end of the log's data. Only the next sync has to
	// wait for them.
	zeroAheadBytes = 1 << 20
	// If the mean batch size reaches largeBatchBytes, no zeros are written ahead. Writing those bytes twice would cost
	// more than syncing the file system's metadata.
	largeBatchBytes = 128 << 10
)

// zeroAhead writes zeros ahead of small batches in a segment that was only allocated. Syncing a write to merely
// allocated space also writes the file system's metadata, which takes twice as long.
type zeroAhead struct {
	end  int64 // the file is written up to here
	mean int64 // moving average of the batch size
}

func (r *zeroAhead) isLarge() bool { return r.mean >= largeBatchBytes }

// extend records a batch, and returns the range after it that the caller must fill with zeros. The range is usually
// empty, and never exceeds the segment's size.
func (r *zeroAhead) extend(offset, end, size int64) (from, to int64) {
	if r.mean == 0 {
		r.mean = end - offset
	}
	r.mean += (end - offset - r.mean) / 8
	if end <= r.end || r.isLarge() {
		return end, end
	}
	r.end = max(end, min(end+zeroAheadBytes, size))
	return end, r.end
}
