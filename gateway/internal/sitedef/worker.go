package sitedef

import (
	"io/fs"
	"path"

	"github.com/edri-io/edri/event"
)

// Worker is a program that handles the site's events. The gateway runs it only in development mode.
type Worker struct {
	Name    string
	Command []string
	Types   []string
}

// parseWorker reads a worker of site.yaml. The files that its command names count for the site's version.
func (l *loader) parseWorker(r reader, m member) {
	w := Worker{Name: m.name}
	if err := event.CheckName("worker", m.name); err != nil {
		r.fault(m.line, "%s", event.AsError(err).Message)
	}
	for _, part := range r.members(m.value, "command", "types") {
		switch part.name {
		case "command":
			w.Command = r.texts(part)
		case "types":
			w.Types = r.texts(part)
		}
	}
	if len(w.Command) == 0 || len(w.Types) == 0 {
		r.fault(m.line, "worker %s needs a command and the types that it handles", m.name)
	}
	for _, word := range w.Command {
		if name := path.Clean(word); fs.ValidPath(name) {
			_, _ = l.read(name) // most words are no files
		}
	}
	l.site.Workers = append(l.site.Workers, w)
}
