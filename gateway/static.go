package gateway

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
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/oslimit"
)

const (
	indexFile = "index.html"
	wellKnown = ".well-known" // RFC 8615
)

// assets are a folder whose files are served as they are.
type assets struct {
	path  string               // of URLs, with a slash at its end
	files fs.FS                // which does not lead out of the site's folder, by symbolic links either
	kept  map[string]*keptFile // small ones by their names
	open  bool                 // exempt from the guard
	// isWebRoot: as in a web server's root, a folder's URL gives its index.html, and .well-known is not hidden.
	isWebRoot bool
}

func (a *assets) pattern() string { return "GET " + a.path }

// parseAssets reads a member of static: the name of a folder, or {folder: NAME, open: true}.
func (l *loader) parseAssets(r reader, m member) *assets {
	made := &assets{path: m.name, kept: map[string]*keptFile{}, isWebRoot: l.site.defaults >= defaults.V07}
	options := []member{m}
	if options[0].value.Content != nil {
		options = r.members(m.value, "folder", "open")
	}
	name := ""
	for _, o := range options {
		if o.name == "open" {
			made.open = r.flag(o)
			continue
		}
		name = path.Clean(r.text(o))
	}
	if !strings.HasPrefix(m.name, "/") || !strings.HasSuffix(m.name, "/") || strings.HasPrefix(m.name, ownPath) {
		r.fault(m.line, "static: %q must begin and end with a slash, such as /assets/", m.name)
		return nil
	}
	if name == "." || name == pageFolder || !fs.ValidPath(name) {
		r.fault(m.line, "static: %q must be a subfolder of the site, other than pages", name)
		return nil
	}
	if info, err := fs.Stat(l.files, name); err != nil || !info.IsDir() {
		r.fault(m.line, "static: there is no folder %s", name)
		return nil
	}
	err := l.walk(name, func(file string) {
		kept, err := l.readStatic(file)
		if err != nil {
			l.faults.add(file, 0, "%v", err)
		}
		if kept != nil {
			made.kept[strings.TrimPrefix(file, name+"/")] = kept
		}
	})
	if err == nil {
		made.files, err = fs.Sub(l.files, name)
	}
	if err != nil {
		r.fault(m.line, "static: %v", err)
	}
	return made
}

// readStatic counts a file of any size for the site's version, and returns it if it is kept.
func (l *loader) readStatic(name string) (*keptFile, error) {
	f, err := l.files.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(l.digest, "%d %s ", len(name), name)
	if info.Size() > maxKeptFile || l.kept+info.Size() > maxKept {
		_, err := io.Copy(l.digest, f)
		return nil, err
	}
	l.kept += info.Size()
	content, err := io.ReadAll(f)
	l.digest.Write(content)
	return newKeptFile(name, content), err
}

// nameOf returns the name of the file that a request asks for.
func (a *assets) nameOf(r *http.Request) string {
	name := strings.TrimPrefix(r.URL.Path, a.path)
	if a.isWebRoot && strings.HasSuffix(r.URL.Path, "/") {
		return name + indexFile
	}
	return name
}

func (a *assets) isKept(r *http.Request) bool { return a.kept[a.nameOf(r)] != nil }

// hides reports whether a file or one of its folders has a name that begins with a dot, as .git has.
func (a *assets) hides(name string) bool {
	return slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool {
		return strings.HasPrefix(part, ".") && (part != wellKnown || !a.isWebRoot)
	})
}

// redirectsToIndex adds the slash to the URL of a folder that has an index.html, so that the page's relative links work.
func (a *assets) redirectsToIndex(w http.ResponseWriter, r *http.Request, folder string) bool {
	if !a.isWebRoot {
		return false
	}
	if info, err := fs.Stat(a.files, path.Join(folder, indexFile)); err != nil || !info.Mode().IsRegular() {
		return false
	}
	to := url.URL{Path: "./" + path.Base(folder) + "/", RawQuery: r.URL.RawQuery} // relative, so it keeps a proxy's prefix
	w.Header().Set("Location", to.String())
	w.WriteHeader(http.StatusTemporaryRedirect)
	return true
}

var errNoFile = event.Errorf(event.CodeNotFound, "there is no such file")

// serve sends a file. Browsers keep it, and ask each time whether it has changed.
func (a *assets) serve(w http.ResponseWriter, r *http.Request) error {
	name := a.nameOf(r)
	if kept := a.kept[name]; kept != nil {
		kept.serve(w, r)
		return nil
	}
	if !fs.ValidPath(name) || a.hides(name) {
		return errNoFile
	}
	if a.redirectsToIndex(w, r, name) {
		return nil
	}
	file, err := a.files.Open(name)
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
