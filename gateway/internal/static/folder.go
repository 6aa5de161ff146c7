package static

import (
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/internal/base/oslimit"
)

const (
	indexFile = "index.html"
	wellKnown = ".well-known" // RFC 8615
)

// Folder is a folder whose files are served as they are. A folder's URL gives its index.html.
type Folder struct {
	Path  string               // of URLs, with a slash at its end
	Files fs.FS                // which does not lead out of the site's folder, by symbolic links either
	Kept  map[string]*KeptFile // small ones by their names
	Open  bool                 // exempt from the guard
}

// Pattern returns the folder's pattern for http.ServeMux.
func (f *Folder) Pattern() string { return "GET " + f.Path }

// FilePath returns the URL path of the file that a request asks for, such as /admin/index.html for /admin/.
func FilePath(r *http.Request) string {
	if strings.HasSuffix(r.URL.Path, "/") {
		return r.URL.Path + indexFile
	}
	return r.URL.Path
}

// nameOf returns the name of the file that a request asks for.
func (f *Folder) nameOf(r *http.Request) string { return strings.TrimPrefix(FilePath(r), f.Path) }

// IsKept reports whether the requested file is in memory.
func (f *Folder) IsKept(r *http.Request) bool { return f.Kept[f.nameOf(r)] != nil }

// isHidden reports whether a file or one of its folders has a name that begins with a dot, as .git has.
// The folder .well-known is not hidden.
func isHidden(name string) bool {
	return slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool {
		return strings.HasPrefix(part, ".") && part != wellKnown
	})
}

// redirectsToIndex adds the slash to the URL of a folder that has an index.html, so that the page's relative links work.
func (f *Folder) redirectsToIndex(w http.ResponseWriter, r *http.Request, folder string) bool {
	if info, err := fs.Stat(f.Files, path.Join(folder, indexFile)); err != nil || !info.Mode().IsRegular() {
		return false
	}
	to := url.URL{Path: "./" + path.Base(folder) + "/", RawQuery: r.URL.RawQuery} // relative, so it keeps a proxy's prefix
	w.Header().Set("Location", to.String())
	w.WriteHeader(http.StatusTemporaryRedirect)
	return true
}

var errNoFile = event.Errorf(event.CodeNotFound, "there is no such file")

// Serve sends a file. Browsers keep it, and ask each time whether it has changed.
func (f *Folder) Serve(w http.ResponseWriter, r *http.Request) error {
	name := f.nameOf(r)
	if kept := f.Kept[name]; kept != nil {
		kept.serve(w, r)
		return nil
	}
	if !fs.ValidPath(name) || isHidden(name) {
		return errNoFile
	}
	if f.redirectsToIndex(w, r, name) {
		return nil
	}
	file, err := f.Files.Open(name)
	if err != nil {
		return errNoFile
	}
	defer file.Close()
	if !oslimit.Visitor.MayKeep(file) {
		return errOpenFiles
	}
	info, err := file.Stat()
	content, ok := file.(io.ReadSeeker)
	if err != nil || !info.Mode().IsRegular() || !ok {
		return errNoFile
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // a large file takes long, and no memory
	h := w.Header()
	h.Set("Cache-Control", "no-cache")
	h.Set("ETag", fmt.Sprintf(`W/"%x-%x"`, info.ModTime().UnixNano(), info.Size()))
	http.ServeContent(w, r, name, info.ModTime(), content)
	return nil
}

var errOpenFiles = problems.Refusal{Status: http.StatusServiceUnavailable, Detail: "the site has too many files open; try again later"}
