package blob

import (
	"strings"
	"time"

	"github.com/edri-io/edri/event"
)

// Limits of blobs.
const (
	MaxBytes     = 1 << 30
	MaxNameBytes = 1024
	// ChunkBytes is the size of each chunk of a blob, except the last one.
	ChunkBytes = 256 << 10
	// MaxReadBytes is the most that one call reads.
	MaxReadBytes = 1 << 20
)

// DefaultType is the media type of a blob that was put without one.
const DefaultType = "application/octet-stream"

// digestLength is the length of a SHA-256 in hex.
const digestLength = 64

// Blob is the reference to a blob. Pass it in events, keys, and the inputs and results of steps.
type Blob struct {
	// ID is NAME/SHA256.
	ID string `json:"id"`
	// Size is in bytes.
	Size int64 `json:"size"`
	// Type is the media type.
	Type string `json:"type"`
}

// Info is a blob's reference with its lifetime.
type Info struct {
	Blob
	Created time.Time `json:"created"`
	// Expires is zero if the blob has no TTL.
	Expires time.Time `json:"expires,omitzero"`
	WithRun string    `json:"with_run,omitempty"`
}

// Options are the options of a put. With the zero value, the blob stays until it is deleted.
type Options struct {
	// Type is the media type. The default is application/octet-stream.
	Type string
	// TTL deletes the blob after this time. A repeated put renews it.
	TTL time.Duration
	// WithRun deletes the blob when no run has this id any more. Set at most one of TTL and WithRun.
	WithRun string
	// Size is the number of bytes, if it is known. A blob over the limit or the quota is then refused before its
	// upload, and content of another size is an error.
	Size int64
	// SHA256 is the content's digest in lowercase hex, if it is known. If that blob exists, nothing is uploaded.
	SHA256 string
}

// Usage says how much of a cluster's quota for blobs is used.
type Usage struct {
	// Bytes counts blobs and unfinished uploads.
	Bytes   int64 `json:"bytes"`
	Quota   int64 `json:"quota"`
	Blobs   int64 `json:"blobs"`
	Uploads int64 `json:"uploads"`
}

// Upload identifies an unfinished put. The caller chooses a random Key, so that it can repeat every call.
type Upload struct{ Name, Key string }

// ID returns the id of the blob with a name and a digest.
func ID(name, sha256 string) string { return name + "/" + sha256 }

// Split returns the name and the digest in an id, or an *event.Error.
func Split(id string) (name, sha256 string, err error) {
	name, sha256, _ = strings.CutLast(id, "/")
	if CheckDigest(sha256) != nil {
		return "", "", event.Errorf(event.CodeInvalid, "blob id %.200q: an id is a name, a slash and a SHA-256, as a put returns it", id)
	}
	return name, sha256, checkName(name)
}

func checkName(name string) error {
	if len(name) > MaxNameBytes {
		return event.TooLarge("name of a blob in bytes", int64(len(name)), MaxNameBytes)
	}
	return event.CheckStream("name of a blob", name)
}

// CheckDigest returns an *event.Error unless the string is a SHA-256 in lowercase hex.
func CheckDigest(sha256 string) error {
	if len(sha256) != digestLength || strings.Trim(sha256, "0123456789abcdef") != "" {
		return event.Errorf(event.CodeInvalid, "sha256 %.80q: must have %d lowercase hex digits", sha256, digestLength)
	}
	return nil
}

// CheckSize returns an *event.Error if no blob can have this size.
func CheckSize(size int64) error {
	if size < 0 {
		return event.Errorf(event.CodeInvalid, "size of a blob %d: must not be negative", size)
	}
	if size > MaxBytes {
		return event.TooLarge("blob in bytes", size, MaxBytes)
	}
	return nil
}

// Check returns an *event.Error if the name or the key is invalid.
func (u Upload) Check() error {
	const allowed = "-0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	if len(u.Key) < 16 || len(u.Key) > 64 || strings.Trim(u.Key, allowed) != "" {
		return event.Errorf(event.CodeInvalid, "upload %.80q: must be a random string of 16 to 64 letters, digits and hyphens", u.Key)
	}
	return checkName(u.Name)
}

// Check returns an *event.Error if an option is invalid.
func (o Options) Check() error {
	const maxTTL = 100 * 365 * 24 * time.Hour
	switch {
	case o.TTL < 0 || o.TTL > maxTTL:
		return event.Errorf(event.CodeInvalid, "ttl of a blob %v: must be positive, and at most 100 years", o.TTL)
	case o.TTL > 0 && o.WithRun != "":
		return event.Errorf(event.CodeInvalid, "a blob has either a ttl or a run, not both")
	case len(o.Type) > event.MaxNameBytes || strings.ContainsFunc(o.Type, func(r rune) bool { return r < ' ' || r > '~' }):
		return event.Errorf(event.CodeInvalid, "type of a blob %.80q: must be a media type of at most %d ASCII characters", o.Type, event.MaxNameBytes)
	}
	if o.WithRun != "" {
		if err := event.CheckStream("run of a blob", o.WithRun); err != nil {
			return err
		}
	}
	if o.SHA256 != "" {
		if err := CheckDigest(o.SHA256); err != nil {
			return err
		}
	}
	return CheckSize(o.Size)
}
