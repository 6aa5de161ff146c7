package restorer

import (
	"context"
	"iter"
	"sync"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
)

// A quiet cluster writes thousands of small objects a day, and each costs a round trip. So several are
// fetched at once: two of any size, and more while they are small together.
const (
	aheadObjects = 16
	aheadBytes   = 1 << 20
)

// fetched is an object of entries, or the reason why it cannot be read.
type fetched struct {
	file    archive.File
	entries []archive.Entry
	hash    archive.StateHash
	err     error
}

// fetchEntries yields the objects in order, and fetches the next ones meanwhile.
func fetchEntries(ctx context.Context, store objects.Store, files []archive.File) iter.Seq[fetched] {
	return func(yield func(fetched) bool) {
		var fetching sync.WaitGroup
		defer fetching.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		var ahead []chan fetched
		var bytes int64
		for len(files) > 0 || len(ahead) > 0 {
			for len(files) > 0 && (len(ahead) < 2 || len(ahead) < aheadObjects && bytes < aheadBytes) {
				file, done := files[0], make(chan fetched, 1)
				fetching.Go(func() {
					entries, hash, err := archive.ReadEntries(ctx, store, file)
					done <- fetched{file, entries, hash, err}
				})
				files = files[1:]
				ahead = append(ahead, done)
				bytes += file.Size
			}
			object := <-ahead[0]
			ahead = ahead[1:]
			bytes -= object.file.Size
			if !yield(object) {
				return
			}
		}
	}
}
