package managers

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
)

// FilesAttribute is the attribute of a request with uploaded files. It has the key by which handlers read them.
const FilesAttribute = "httpfiles"

// File is a file that a client has uploaded to a gateway. Use it as a field of the request's data, or a
// slice of it for several files. The gateway keeps the content until the request has its response.
type File struct {
	// Name has no folder and no control character. The client chooses it, so never use it as a path.
	Name string `json:"name"`
	// Type is the media type that the client claims.
	Type string `json:"type"`
	// Size is in bytes.
	Size int64 `json:"size"`
	// SHA256 is the digest of the content, in lowercase hex.
	SHA256 string `json:"sha256"`
}

// fileOpener is a Cluster that can read the files of gateways.
type fileOpener interface {
	OpenFile(ctx context.Context, subscription, key, sha256 string, size int64) io.ReadCloser
}

// clusterKey is the context key of the Cluster on which a handler runs.
type clusterKey struct{}

// Open reads the file from its gateway. ctx must be the context of the request's handler, or derive from it.
// Close the reader when done. Each call and each attempt reads from the beginning.
//
// Each read starts Config.Timeout anew, so a file may have any size. If the gateway dies, a read waits for
// the client to send the file to another gateway: until that timeout, and at most a minute.
// The reader returns io.EOF only if the content has the file's size and digest.
func (f File) Open(ctx context.Context) (io.ReadCloser, error) {
	d, _ := ctx.Value(deliveryKey{}).(*Delivery)
	cluster, _ := ctx.Value(clusterKey{}).(fileOpener)
	if d == nil || cluster == nil {
		return nil, errors.New("open file: the context must be that of a handler whose cluster is a client")
	}
	if !slices.ContainsFunc(filesOf(&d.Recorded), func(own namedFile) bool { return own.SHA256 == f.SHA256 && own.Size == f.Size }) {
		return nil, park(fmt.Errorf("open file %q: it was not uploaded with this request", f.Name))
	}
	content := cluster.OpenFile(ctx, d.Subscription, d.Extensions[FilesAttribute].String(), f.SHA256, f.Size)
	return &checkedFile{ReadCloser: content, file: f, digest: sha256.New()}, nil
}

// checkedFile compares the content with the file's digest.
type checkedFile struct {
	io.ReadCloser
	file   File
	digest hash.Hash
	size   int64
}

// Read implements io.Reader. It holds back the last bytes of a wrong content, since a caller that knows the
// size may never ask for the end.
func (c *checkedFile) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	c.digest.Write(p[:n])
	c.size += int64(n)
	if (err == io.EOF || c.size >= c.file.Size) && hex.EncodeToString(c.digest.Sum(nil)) != c.file.SHA256 {
		return 0, fmt.Errorf("read file %q: the content does not have its SHA-256", c.file.Name)
	}
	return n, err
}

// namedFile is a file with its field in the request's data.
type namedFile struct {
	Field string
	File
}

// filesOf returns the uploaded files of a request, by field and then in the client's order.
func filesOf(e *event.Recorded) (files []namedFile) {
	var fields map[string]json.RawMessage
	if _, ok := e.Extensions[FilesAttribute]; !ok || json.Unmarshal(e.Data, &fields) != nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		var list []File
		if json.Unmarshal(fields[name], &list) != nil {
			list = make([]File, 1)
			_ = json.Unmarshal(fields[name], &list[0]) // other fields have no digest
		}
		for _, f := range list {
			if len(f.SHA256) == hex.EncodedLen(sha256.Size) && f.Size >= 0 {
				files = append(files, namedFile{name, f})
			}
		}
	}
	return files
}
