package objects

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// A call gets callTimeout, and a second more for each slowestBytes that it moves. So no server can hang it.
const (
	callTimeout  = 5 * time.Minute
	slowestBytes = 32 << 10
	listTimeout  = time.Hour // a list may have millions of objects
)

var (
	// ErrUnavailable marks a failure of the network, the server or the mount, which a later call may not have.
	ErrUnavailable = errors.New("the storage is unavailable")
	// ErrFrozen is the error of a Get of an object in cold storage.
	ErrFrozen = errors.New("the object is in cold storage; restore it with the bucket's own tools")
)

// Store is a place with objects. A name is a relative path with slashes.
type Store interface {
	// Put creates or replaces an object of up to 5 GiB. It does not read content after it has returned.
	Put(ctx context.Context, name string, content io.ReaderAt, size int64) error
	// Get returns exactly length bytes from offset on, or an error. For a missing object, the error is
	// fs.ErrNotExist. length is at least 1.
	Get(ctx context.Context, name string, offset, length int64) ([]byte, error)
	// List returns the objects below a folder, at any depth, sorted by name. The top folder is ".".
	List(ctx context.Context, folder string) ([]Object, error)
	// ListAfter returns a page of List: the first limit objects whose names sort behind after. It needs
	// memory only for the page. limit is at least 1, and a shorter page is the last.
	// No name may extend the name of a folder beside it, as "a-b" does beside "a/": SeaweedFS sorts these differently.
	ListAfter(ctx context.Context, folder, after string, limit int) ([]Object, error)
	// Delete deletes an object, if it exists.
	Delete(ctx context.Context, name string) error
}

// Object is an entry of a list.
type Object struct {
	Name string
	Size int64
	// Unfinished marks the temporary file of a Put that is under way or was killed.
	Unfinished bool
	// Frozen marks an object in a storage class that Get cannot read, such as Glacier.
	Frozen bool
}

// Open returns the store at a folder's path, or at s3://BUCKET/PREFIX?endpoint=URL&region=REGION.
// It neither creates nor calls anything.
func Open(place string, cfg S3Config) (Store, error) {
	switch {
	case strings.HasPrefix(place, "s3://"):
		return openBucket(place, cfg)
	case place == "", strings.Contains(place, "://"), strings.HasPrefix(place, "s3:"):
		return nil, errors.New("must be a folder or s3://BUCKET/PREFIX")
	}
	return folder{root: filepath.Clean(place)}, nil
}

// OpenExisting is Open for a place that an operator provides. It never creates a folder at that path,
// which may lie on a disk that is not mounted. While the folder is missing, calls fail with ErrUnavailable.
func OpenExisting(place string, cfg S3Config) (Store, error) {
	store, err := Open(place, cfg)
	if f, ok := store.(folder); ok {
		return newMounted(f), nil
	}
	return store, err
}

func timeFor(bytes int64) time.Duration {
	return callTimeout + time.Duration(bytes/slowestBytes)*time.Second
}

// checkCall refuses a name that would leave the store, and a call whose context has ended.
func checkCall(ctx context.Context, name string) error {
	if !fs.ValidPath(name) {
		return fmt.Errorf("object %q: %w", name, fs.ErrInvalid)
	}
	return ctx.Err()
}

func byName(a, b Object) int { return strings.Compare(a.Name, b.Name) }

// borrowedContent keeps a goroutine that outlives a Put away from the caller's memory.
type borrowedContent struct {
	mu      sync.Mutex
	content io.ReaderAt // nil after release
}

func (b *borrowedContent) ReadAt(p []byte, offset int64) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.content == nil {
		return 0, fs.ErrClosed
	}
	return b.content.ReadAt(p, offset)
}

func (b *borrowedContent) release() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.content = nil
}
