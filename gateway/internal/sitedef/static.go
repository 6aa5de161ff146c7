package sitedef

import (
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/edri-io/edri/gateway/internal/static"
)

// parseAssets reads a member of static: the name of a folder, or {folder: NAME, open: true}.
func (l *loader) parseAssets(r reader, m member) *static.Folder {
	made := &static.Folder{Path: m.name, Kept: map[string]*static.KeptFile{}}
	options := []member{m}
	if options[0].value.Content != nil {
		options = r.members(m.value, "folder", "open")
	}
	name := ""
	for _, o := range options {
		if o.name == "open" {
			made.Open = r.flag(o)
			continue
		}
		name = path.Clean(r.text(o))
	}
	if !strings.HasPrefix(m.name, "/") || !strings.HasSuffix(m.name, "/") || strings.HasPrefix(m.name, OwnPath) {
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
			made.Kept[strings.TrimPrefix(file, name+"/")] = kept
		}
	})
	if err == nil {
		made.Files, err = fs.Sub(l.files, name)
	}
	if err != nil {
		r.fault(m.line, "static: %v", err)
	}
	return made
}

// readStatic counts a file of any size for the site's version, and returns it if it is kept.
func (l *loader) readStatic(name string) (*static.KeptFile, error) {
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
	if info.Size() > static.MaxKeptFile || l.kept+info.Size() > static.MaxKept {
		_, err := io.Copy(l.digest, f)
		return nil, err
	}
	l.kept += info.Size()
	content, err := io.ReadAll(f)
	l.digest.Write(content)
	return static.NewKeptFile(name, content), err
}
