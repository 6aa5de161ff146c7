package gateway

import (
	"bytes"
	"context"
	"errors"
	"html/template"
	"net/http"
	"sync"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/managers"
)

// mistakes tell a developer why the newest version of the site is not served.
type mistakes struct{ err error }

var mistakesPage = template.Must(template.New("mistakes").Parse(`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="refresh" content="1">
<title>Mistakes</title>
<style>body{font:16px/1.5 system-ui;margin:2em} code{background:#eee;padding:.2em .4em}</style>
<h1>The site has mistakes</h1>
<ul>{{range .}}<li>{{if .File}}<code>{{.File}}{{if .Line}}:{{.Line}}{{end}}</code> {{end}}{{.Text}}</li>{{end}}</ul>
<p>This page reloads when you have fixed them.</p>
`))

// show answers every request with the mistakes.
func (m *mistakes) show(w http.ResponseWriter) {
	var faults Faults
	if !errors.As(m.err, &faults) {
		faults = Faults{{Text: m.err.Error()}}
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusInternalServerError)
	_ = mistakesPage.Execute(w, faults) // fails only if the client has left
}

// applyTypes applies types.yaml. Breaking changes are allowed during development.
func (h *Handler) applyTypes(ctx context.Context, file []byte) error {
	_, err := h.client.ApplyTypes(ctx, file, client.ApplyTypesOptions{Name: sitedef.TypesFile, Break: "the site is being developed"})
	if event.CodeOf(err) != event.CodeInvalid {
		return err
	}
	var faults sitedef.Faults
	faults.AddFrom(sitedef.TypesFile, event.AsError(err).Message)
	return faultsOf(faults)
}

// develop updates the cluster, the workers and the browsers to a version of the site. loaded is the error
// of Load.
func (h *Handler) develop(ctx context.Context, d *development, site *Site, loaded error) {
	err := loaded
	if err == nil {
		err = d.follow(ctx, h, &site.def)
	}
	switch {
	case ctx.Err() != nil:
		return
	case err != nil:
		h.logger.Error("the site has mistakes", "error", err)
		h.mistakes.Store(&mistakes{err})
	default:
		h.serve(site)
		h.mistakes.Store(nil)
		h.serving.Load().createBuckets(ctx)
	}
	h.mu.Lock()
	hub := h.hub
	h.mu.Unlock()
	if hub != nil {
		hub.Reload()
	}
}

// manager returns the manager that runs the worker in the site's folder.
func (h *Handler) manager(site *sitedef.Site, w sitedef.Worker) (*managers.Manager, error) {
	m, err := managers.New(site.Name+"."+w.Name, managers.Config{Logger: h.logger, Start: managers.Start{First: true}})
	if err != nil {
		return nil, err
	}
	m.HandleProcess(managers.Process{Command: w.Command, Dir: h.dir}, w.Types...)
	return m, nil
}

// development is the part of a site outside of the gateway: its event types and workers.
type development struct {
	types   []byte // that were applied last
	stop    context.CancelFunc
	running sync.WaitGroup
}

// follow has the cluster and the workers follow a version of the site.
func (d *development) follow(ctx context.Context, h *Handler, site *sitedef.Site) error {
	if len(site.TypesText) > 0 && !bytes.Equal(site.TypesText, d.types) {
		if err := h.applyTypes(ctx, site.TypesText); err != nil {
			return err
		}
		d.types = site.TypesText
	}
	d.end()
	ctx, d.stop = context.WithCancel(ctx)
	for _, w := range site.Workers {
		m, err := h.manager(site, w)
		if err != nil {
			return err
		}
		d.running.Go(func() {
			if err := m.Run(ctx, h.client); err != nil && ctx.Err() == nil {
				h.logger.Error("worker ended", "worker", w.Name, "error", err)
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
