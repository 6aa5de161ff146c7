package store

import "unsafe"

const (
	// regionBytes is the unit in which a file is read ahead.
	regionBytes = 256 << 10
	// A cursor scans a region if its rows there have begun in so many blocks. A search for one row reads fewer.
	scannedBlocks = 8
	blockBytes    = 4 << 10
)

// readAhead has the system read the regions of a file that a cursor is about to scan. bbolt turns the system's own
// read-ahead off, so a scan of a file that is not in memory would wait for the disk at each page.
type readAhead struct {
	block  uint64 // in which the last row began
	blocks int    // that the cursor has entered in that block's region
}

// note is called with each row of a cursor.
func (r *readAhead) note(file, row []byte) {
	offset := uint64(uintptr(unsafe.Pointer(unsafe.SliceData(row))) - uintptr(unsafe.Pointer(unsafe.SliceData(file))))
	block, region := offset/blockBytes, offset/regionBytes
	if block == r.block || offset >= uint64(len(file)) {
		return
	}
	if region != r.block*blockBytes/regionBytes {
		r.blocks = 0
	}
	backward := block < r.block
	r.block = block
	r.blocks++
	if r.blocks == scannedBlocks {
		if backward {
			region = max(region, 1) - 1
		}
		rest := file[region*regionBytes:]
		request(rest[:min(len(rest), 2*regionBytes)])
	}
}
