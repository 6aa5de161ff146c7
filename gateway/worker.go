package gateway

import (
	"bytes"
	"context"
	"io/fs"
	"path"
	"sync"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// worker is a program that handles the site's events. The gateway runs it only in development mode.
type worker struct {
	name    string
	command []string
	types   []string
}

// parseWorker reads a worker of site.yaml. The files that its command names count for the site's version.
func (l *loader) parseWorker(r reader, m member) {
	w := worker{name: m.name}
	if err := event.CheckName("worker", m.name); err != nil {
		r.fault(m.line, "%s", event.AsError(err).Message)
	}
	for _, part := range r.members(m.value, "command", "types") {
		switch part.name {
		case "command":
			w.command = r.texts(part)
		case "types":
			w.types = r.texts(part)
		}
	}
	if len(w.command) == 0 || len(w.types) == 0 {
		r.fault(m.line, "worker %s needs a command and the types that it handles", m.name)
	}
	for _, word := range w.command {
		if name := path.Clean(word); fs.ValidPath(name) {
			_, _ = l.read(name) // most words are no files
		}
	}
	l.site.workers = append(l.site.workers, w)
}

// texts returns a list of texts.
func (r reader) texts(m member) (list []string) {
	if m.value.Kind != yaml.SequenceNode {
		r.fault(m.line, "%s must be a list, such as [a, b]", m.name)
		return nil
	}
	for _, n := range m.value.Content {
		list = append(list, r.text(member{m.name, n.Line, n}))
	}
	return list
}

// manager returns the manager that runs the worker in the site's folder.
func (h *Handler) manager(site *definition, w worker) (*managers.Manager, error) {
	m, err := managers.New(site.name+"."+w.name, managers.Config{Logger: h.logger, Start: managers.Start{First: true}})
	if err != nil {
		return nil, err
	}
	m.HandleProcess(managers.Process{Command: w.command, Dir: h.dir}, w.types...)
	return m, nil
}

// development is the part of a site outside of the gateway: its event types and workers.
type development struct {
	types   []byte // that were applied last
	stop    context.CancelFunc
	running sync.WaitGroup
}

// follow has the cluster and the workers follow a version of the site.
func (d *development) follow(ctx context.Context, h *Handler, site *definition) error {
	if len(site.typesText) > 0 && !bytes.Equal(site.typesText, d.types) {
		if err := h.applyTypes(ctx, site.typesText); err != nil {
			return err
		}
		d.types = site.typesText
	}
	d.end()
	ctx, d.stop = context.WithCancel(ctx)
	for _, w := range site.workers {
		m, err := h.manager(site, w)
		if err != nil {
			return err
		}
		d.running.Go(func() {
			if err := m.Run(ctx, h.client); err != nil && ctx.Err() == nil {
				h.logger.Error("worker ended", "worker", w.name, "error", err)
			}
		})
	}
	return nil
}

func (d *development) end() {
	if d.stop != nil {
		d.stop()
	}
	d.running.Wait()
}
