package raftlog

const (
	// zeroAheadBytes is how many zeros are written at a time after the end of the log's data. Only the next sync has to
	// wait for them.
	zeroAheadBytes = 1 << 20
	// Zeros are written ahead of the log's data only while the mean batch size is below largeBatchBytes. For larger
	// batches, writing each byte twice would cost more than syncing the file system's metadata.
	largeBatchBytes = 128 << 10
)

// zeroAhead makes the syncs of small batches faster, by writing zeros just ahead of the log's data. It is for log files
// whose space was allocated but never written. The first sync of such space also writes the file system's metadata,
// which takes twice as long.
type zeroAhead struct {
	end  int64 // the file is written up to here
	mean int64 // moving average of the batch size
}

func (r *zeroAhead) isLarge() bool { return r.mean >= largeBatchBytes }

// extend records that a batch was written. It returns the byte range after the batch that the caller must fill with
// zeros. The range is usually empty, and never goes beyond the log file's size.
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
