package raftlog

const (
	// runwayBytes of zeros are written at a time. One sync has to wait for them.
	runwayBytes = 1 << 20
	// largeBatchBytes is the mean size from which batches get no zeros: writing their bytes
	// twice costs more than the metadata.
	largeBatchBytes = 128 << 10
)

// runway keeps written zeros ahead of small batches in a segment that was only allocated, after
// large batches. A sync of such space also writes the file system's metadata, which doubles its time.
type runway struct {
	end  int64 // the file is written up to here
	mean int64 // size of the recent batches
}

func (r *runway) isLarge() bool { return r.mean >= largeBatchBytes }

// extend notes a batch, and returns the part behind it that gets zeros with it. The part is
// mostly empty, and never goes beyond the segment's size.
func (r *runway) extend(offset, end, size int64) (from, to int64) {
	if r.mean == 0 {
		r.mean = end - offset
	}
	r.mean += (end - offset - r.mean) / 8
	if end <= r.end || r.isLarge() {
		return end, end
	}
	r.end = max(end, min(end+runwayBytes, size))
	return end, r.end
}
