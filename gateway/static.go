package gateway

import (
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/oslimit"
)

// assets are a folder whose files are served as they are.
type assets struct {
	path  string               // of URLs, with a slash at its end
	files fs.FS                // which does not lead out of the site's folder, by symbolic links either
	kept  map[string]*keptFile // small ones by their names
	open  bool                 // exempt from the guard
}

func (a *assets) pattern() string { return "GET " + a.path }

// parseAssets reads a member of static: the name of a folder, or {folder: NAME, open: true}.
func (l *loader) parseAssets(r reader, m member) *assets {
	made := &assets{path: m.name, kept: map[string]*keptFile{}}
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

func (a *assets) isKept(r *http.Request) bool {
	return a.kept[strings.TrimPrefix(r.URL.Path, a.path)] != nil
}

var errNoFile = event.Errorf(event.CodeNotFound, "there is no such file")

// serve sends a file. Browsers keep it, and ask each time whether it has changed.
func (a *assets) serve(w http.ResponseWriter, r *http.Request) error {
	name := strings.TrimPrefix(r.URL.Path, a.path)
	if kept := a.kept[name]; kept != nil {
		kept.serve(w, r)
		return nil
	}
	if !fs.ValidPath(name) || strings.HasPrefix(name, ".") || strings.Contains(name, "/.") {
		return errNoFile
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
