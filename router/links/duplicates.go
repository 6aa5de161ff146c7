package links

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/store"
)

// To detect duplicate events, a link stores the highest position that has arrived by each path between clusters.
// maxMarks limits the number of these paths. When it is exceeded, the link deletes all of its stored positions.
const maxMarks = 4096

func markKey(link, way string) []byte {
	return append(append(append([]byte{kindMark}, link...), 0), way...)
}

// mark detects duplicate events in a batch. It takes the origin of each event, which is its route through the clusters
// and its position in the first cluster. It returns a copy of that list, with "" for each duplicate. For later batches,
// it stores the highest position that has arrived by each route.
func mark(tx *core.Tx, l *Link, origins []string) ([]string, error) {
	origins = slices.Clone(origins)
	for i := 0; i < len(origins); {
		way, _ := origin.Way(origins[i])
		last, err := markOf(tx, l, way)
		if err != nil {
			return nil, err
		}
		for ; i < len(origins); i++ {
			next, position := origin.Way(origins[i])
			if next != way {
				break
			}
			if position <= last {
				origins[i] = ""
			}
			last = max(last, position)
		}
		tx.Put(markKey(l.Name, way), binary.BigEndian.AppendUint64(nil, uint64(last)))
	}
	return origins, nil
}

// markOf returns the highest position that has arrived by one path between clusters, as counted in the path's first
// cluster. Events up to that position are duplicates. For a new path it returns 0, and counts the path toward the limit
// maxMarks.
func markOf(tx *core.Tx, l *Link, way string) (event.Position, error) {
	switch row, err := tx.Get(markKey(l.Name, way)); {
	case err != nil:
		return 0, err
	case len(row) == 8:
		return event.Position(binary.BigEndian.Uint64(row)), nil
	case row != nil:
		return 0, fmt.Errorf("%w: a link's mark has %d bytes", store.ErrCorrupt, len(row))
	case l.Marks == maxMarks:
		if err := forgetMarks(tx, l); err != nil {
			return 0, err
		}
	}
	l.Marks++
	return 0, nil
}

func forgetMarks(tx *core.Tx, l *Link) error {
	var keys [][]byte
	first, end := markKey(l.Name, ""), markKey(l.Name, "")
	end[len(end)-1]++
	it := tx.Scan(first, end, false)
	for it.Next() {
		keys = append(keys, bytes.Clone(it.Key()))
	}
	err := it.Err()
	it.Close()
	if err != nil {
		return fmt.Errorf("read marks: %w", err)
	}
	for _, key := range keys {
		tx.Delete(key)
	}
	l.Marks = 0
	return nil
}
