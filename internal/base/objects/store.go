package objects

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
)

// ErrUnavailable marks a failure of the network or the server, which a later call may not have.
var ErrUnavailable = errors.New("the bucket is unavailable")

// Store is a place with objects. A name is a relative path with slashes.
type Store interface {
	// Put creates or replaces an object of up to 5 GiB.
	Put(ctx context.Context, name string, content io.ReaderAt, size int64) error
	// Get returns exactly length bytes from offset on, or an error. For a missing object, the error is
	// fs.ErrNotExist. length is at least 1.
	Get(ctx context.Context, name string, offset, length int64) ([]byte, error)
	// List returns the objects below a folder, at any depth, sorted by name. The top folder is ".".
	List(ctx context.Context, folder string) ([]Object, error)
	// Delete deletes an object, if it exists.
	Delete(ctx context.Context, name string) error
}

// Object is an entry of a list.
type Object struct {
	Name string
	Size int64
	// Unfinished marks the temporary file of a Put that is under way or was killed.
	Unfinished bool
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
	return folder(place), nil
}

// checkCall refuses a name that would leave the store, and a call whose context has ended.
func checkCall(ctx context.Context, name string) error {
	if !fs.ValidPath(name) {
		return fmt.Errorf("object %q: %w", name, fs.ErrInvalid)
	}
	return ctx.Err()
}

func byName(a, b Object) int { return strings.Compare(a.Name, b.Name) }
