package console

import (
	"cmp"
	"errors"
	"html/template"
	"net/http"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/console/templates"
	"github.com/edri-io/edri/server/explain"
)

// layout is the data of the template around every page.
type layout struct {
	Title      string
	Main       template.HTML
	Static     string // begins the addresses of the static files
	Still      bool
	Unfinished bool
	Shell      bool   // the page has no content yet, and its script must ask for it
	Trouble    string // why the page cannot be shown now, though it may be in a moment
	Bare       bool   // no navigation
	Menu       []entry
	NoLeader   bool // pages show what their node knew last
	User       string
	Session    bool // the user can log out
	Login      bool // the user can log in
}

func (h *Handler) servePage(w http.ResponseWriter, r *http.Request) {
	if lacksTicket(r) {
		h.serveShell(w, r)
		return
	}
	v, end := h.begin(r, readTimeout)
	defer end()
	p, found := h.shared.Catalog.Pages[r.PathValue("page")]
	main, err := "", v.identify()
	if event.CodeOf(err) == event.CodeUnauthenticated && (h.cfg.Connect != nil || errors.Is(err, errNotInvited)) {
		h.writeLoginPage(w, r, http.StatusUnauthorized, h.cfg.Connect != nil && cookieOf(r) != nil)
		return
	}
	if err == nil && !found {
		err = event.Errorf(event.CodeNotFound, "the console has no page %q", r.URL.Path)
	}
	if err == nil {
		v.Data, err = p.Load(v.Visit)
	}
	if to := ui.Redirect(""); errors.As(err, &to) {
		w.Header().Set("Location", browserAddress(r, string(to)))
		w.WriteHeader(http.StatusSeeOther)
		return
	}
	if err == nil {
		main, err = templates.Execute(p.Template+".html", v.Visit)
	}
	l, status := v.layout(p.Section), http.StatusOK
	if err != nil {
		trouble := diagnose(v.Visit, err)
		l.Title, l.Still, status = trouble.Title, false, trouble.HTTPStatus
		if status == http.StatusServiceUnavailable {
			l.Trouble = trouble.Title
		}
		main = h.render("problem-page", trouble)
	}
	l.Main = template.HTML(main)
	h.writeLayout(w, r, status, l)
}

func (v *request) layout(section string) layout {
	l := layout{Title: cmp.Or(v.Title, sectionName(section)), Still: v.Still, Unfinished: v.Unfinished, Menu: v.menu(section)}
	if v.User != nil {
		l.User = explain.NamedPrincipal(v.User.Principal, v.User.Person.Name)
	}
	l.NoLeader = v.HasNoLeader()
	if v.handler.cfg.Connect != nil {
		l.Session, l.Login = v.token != "", v.token == "" && v.User != nil && !v.User.Everything
	}
	return l
}

// serveShell answers with a page without data.
func (h *Handler) serveShell(w http.ResponseWriter, r *http.Request) {
	h.writeLayout(w, r, http.StatusOK, layout{Title: "Console", Shell: true, Bare: true})
}

func (h *Handler) serveLoginPage(w http.ResponseWriter, r *http.Request) {
	h.writeLoginPage(w, r, http.StatusOK, false)
}

func (h *Handler) writeLoginPage(w http.ResponseWriter, r *http.Request, status int, ended bool) {
	main := h.render("login.html", struct{ Possible, OpenID, Ended bool }{h.cfg.Connect != nil, h.cfg.Issuer != nil, ended})
	h.writeLayout(w, r, status, layout{Title: "Log in", Main: template.HTML(main), Bare: true, Still: true})
}

func (h *Handler) writeLayout(w http.ResponseWriter, r *http.Request, status int, l layout) {
	l.Static = relativeBase(r) + "static/" + static().version
	writeHTML(w, r, status, show.MarkHidden(h.render("_layout.html", l)))
}

// render is execute for the frame's own templates, whose failure nothing could show.
func (h *Handler) render(name string, data any) string {
	html, err := templates.Execute(name, data)
	if err != nil {
		h.cfg.Logger.Error("the console cannot render a template", "error", err)
		return template.HTMLEscapeString(err.Error())
	}
	return html
}

// downloadWriter tells whether a download has written anything.
type downloadWriter struct {
	http.ResponseWriter
	written bool
}

func (b *downloadWriter) Write(p []byte) (int, error) {
	b.written = true
	return b.ResponseWriter.Write(p)
}

func (h *Handler) serveDownload(w http.ResponseWriter, r *http.Request) {
	if lacksTicket(r) {
		h.writeProblem(w, r, event.Errorf(event.CodeUnauthenticated, "start a download from its page"))
		return
	}
	v, end := h.begin(r, 0)
	defer end()
	write, found := h.shared.Catalog.Downloads[r.PathValue("name")]
	err := v.identify()
	if err == nil && !found {
		err = event.Errorf(event.CodeNotFound, "the console has no download %q", r.PathValue("name"))
	}
	out := &downloadWriter{ResponseWriter: w}
	if err == nil {
		w.Header().Set("Content-Disposition", "attachment")
		w.Header().Set("Content-Type", "application/octet-stream")
		err = write(v.Visit, out)
	}
	switch {
	case err != nil && out.written:
		panic(http.ErrAbortHandler) // breaks the connection, so that half a file does not pass for a whole one
	case err != nil:
		w.Header().Del("Content-Disposition")
		h.writeProblem(w, r, err)
	}
}
