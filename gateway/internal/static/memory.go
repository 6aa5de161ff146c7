package static

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"mime"
	"net/http"
	"path"
	"strconv"
	"sync"
	"time"

	"github.com/klauspost/compress/gzip"

	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
)

const (
	// MaxKeptFile is the size of the largest static file that is kept in memory.
	MaxKeptFile = 1 << 20
	// MaxKept is how many bytes of static files are kept, without their compressed copies.
	MaxKept = 64 << 20
)

// KeptFile is a static file in memory. Its ETag is a digest, and so the same at every gateway. It has
// no Last-Modified, which would not be.
type KeptFile struct {
	media, tag []string // Content-Type and ETag
	content    []byte
	// compressed runs for the first client that accepts gzip. It returns nil if that saves too little.
	compressed func() []byte
}

// NewKeptFile keeps content, which the caller must not change afterwards.
func NewKeptFile(name string, content []byte) *KeptFile {
	digest := sha256.Sum256(content)
	return &KeptFile{
		media:      []string{cmp.Or(mime.TypeByExtension(path.Ext(name)), http.DetectContentType(content))},
		tag:        []string{fmt.Sprintf(`W/"%x"`, digest[:16])},
		content:    content,
		compressed: sync.OnceValue(func() []byte { return Compress(content) }),
	}
}

// gzipWriters are reused, since each has large tables.
var gzipWriters = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}

// Compress returns nil if gzip saves less than a tenth.
func Compress(content []byte) []byte {
	if len(content) < limits.MinCompressed {
		return nil
	}
	var small bytes.Buffer
	w := gzipWriters.Get().(*gzip.Writer)
	defer gzipWriters.Put(w)
	w.Reset(&small)
	_, _ = w.Write(content) // a buffer never fails
	_ = w.Close()
	if small.Len() > len(content)*9/10 {
		return nil
	}
	return small.Bytes()
}

// serve sends the file. Browsers cache it, and ask each time whether it has changed.
func (f *KeptFile) serve(w http.ResponseWriter, r *http.Request) {
	h, content := w.Header(), f.content
	h["Cache-Control"], h["Content-Type"], h["Etag"] = headers.NoCache, f.media, f.tag
	h.Add("Vary", "Accept-Encoding")
	if len(r.Header["Range"]) == 0 && headers.TakesGzip(r) {
		if small := f.compressed(); small != nil {
			h["Content-Encoding"], content = headers.Gzipped, small
		}
	}
	for _, name := range conditions {
		if len(r.Header[name]) > 0 {
			http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
			return
		}
	}
	h["Content-Length"] = []string{strconv.Itoa(len(content))}
	w.WriteHeader(http.StatusOK)
	if r.Method != http.MethodHead {
		_, _ = w.Write(content) // fails only if the client has left
	}
}

// conditions are the headers by which a client gets a part of a file, or nothing.
var conditions = []string{"Range", "If-None-Match", "If-Match"}
