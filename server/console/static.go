package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io/fs"
	"net/http"
	"sync"
)

//go:embed static
var embedded embed.FS

// staticFile is a file that browsers keep.
type staticFile struct {
	contentType string
	plain       []byte
	compressed  []byte
}

// staticFiles are the style sheet, the script and the icon. Their addresses contain version, a hash of
// all three, so a browser never has to ask whether they have changed.
type staticFiles struct {
	version string
	byName  map[string]staticFile
}

// static joins the files of each kind in static/, in the order of their names.
var static = sync.OnceValue(func() staticFiles {
	files, hash := staticFiles{byName: map[string]staticFile{}}, sha256.New()
	for _, kind := range [][2]string{{".css", "text/css; charset=utf-8"}, {".js", "text/javascript; charset=utf-8"}, {".svg", "image/svg+xml"}} {
		var plain, compressed bytes.Buffer
		z, _ := gzip.NewWriterLevel(&compressed, gzip.BestCompression) // the level is valid
		for _, name := range embeddedNames("static/*" + kind[0]) {
			plain.WriteString(embeddedText(name))
		}
		_, _ = z.Write(plain.Bytes()) // a buffer takes everything
		_ = z.Close()
		hash.Write(plain.Bytes())
		files.byName["console"+kind[0]] = staticFile{kind[1], plain.Bytes(), compressed.Bytes()}
	}
	files.version = hex.EncodeToString(hash.Sum(nil)[:6])
	return files
})

// serveStatic answers for every version: behind a load balancer, another release may have made the page.
func serveStatic(w http.ResponseWriter, r *http.Request) {
	file, found := static().byName[r.PathValue("name")]
	if !found {
		http.NotFound(w, r)
		return
	}
	if r.PathValue("version") == static().version {
		w.Header().Set("Cache-Control", "max-age=31536000, immutable")
	}
	w.Header().Set("Content-Type", file.contentType)
	w.Header().Set("Vary", "Accept-Encoding")
	body := file.plain
	if acceptsGzip(r) {
		w.Header().Set("Content-Encoding", "gzip")
		body = file.compressed
	}
	_, _ = w.Write(body) // a browser that is gone needs no answer
}

func embeddedNames(pattern string) []string {
	names, _ := fs.Glob(embedded, pattern) // the patterns are valid
	return names
}

func embeddedText(name string) string {
	b, _ := embedded.ReadFile(name) // embeddedNames has found it
	return string(b)
}
