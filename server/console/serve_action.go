package console

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
)

// maxFormBytes leaves room for the largest event, with every byte escaped.
const maxFormBytes = 4 * event.MaxDataBytes

// action identifies the user, and returns the action that the request names, with its arguments.
// The form comes last, so that a stranger cannot fill the memory with forms.
func (v *request) action(w http.ResponseWriter) (ui.Action, url.Values, error) {
	if err := v.identify(); err != nil {
		return ui.Action{}, nil, err
	}
	r := v.Request
	act, found := v.handler.shared.Catalog.Actions[r.PathValue("action")]
	if !found {
		return act, nil, event.Errorf(event.CodeNotFound, "the console has no action %q", r.PathValue("action"))
	}
	r.Body = http.MaxBytesReader(w, r.Body, maxFormBytes)
	if err := r.ParseForm(); err != nil {
		return act, nil, event.Errorf(event.CodeInvalid, "read the form: %v", err)
	}
	return act, ui.WithPlainQuantities(r.Form), nil
}

func commandOfAction(act ui.Action, a url.Values) string {
	if act.Command == nil {
		return ""
	}
	return act.Command(a)
}

func (h *Handler) serveDialog(w http.ResponseWriter, r *http.Request) {
	v, end := h.begin(r, readTimeout)
	defer end()
	act, a, err := v.action(w)
	d := ui.Dialog{Title: act.Label}
	if err == nil && act.Ask != nil {
		d, err = act.Ask(v.Visit, a)
	}
	if err != nil {
		h.writeProblem(w, r, err)
		return
	}
	writeHTML(w, r, http.StatusOK, h.renderDialog(act, d, a))
}

func (h *Handler) renderDialog(act ui.Action, d ui.Dialog, a url.Values) string {
	// Hidden values travel with the arguments, because an input would change their line ends.
	for _, f := range d.Fields {
		if f.Hidden {
			a.Set(f.Name, f.Value)
		}
	}
	arguments := a.Encode()
	for _, f := range d.Fields {
		if f.Value == "" && len(f.Options) > 0 {
			f.Value = f.Options[0]
		}
		a.Set(f.Name, f.Value)
	}
	data := struct {
		ui.Dialog
		Action             ui.Action
		Arguments, Command string
	}{d, act, arguments, commandOfAction(act, a)}
	// The fields' values go back to the cluster, so their control characters stay.
	return show.Visible(h.render("dialog-head", data)) + h.render("dialog-fields", data) + show.Visible(h.render("dialog-foot", data))
}

// serveCommand returns an action's command for what the user has typed so far.
func (h *Handler) serveCommand(w http.ResponseWriter, r *http.Request) {
	v, end := h.begin(r, readTimeout)
	defer end()
	act, a, err := v.action(w)
	if err != nil {
		h.writeProblem(w, r, err)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = io.WriteString(w, commandOfAction(act, a)) // a browser that is gone needs no answer
}

// answer is the response to an action.
type answer struct {
	status   int
	html     string
	to, next string // outcome.Go and outcome.Next
}

func (a answer) write(w http.ResponseWriter, r *http.Request) {
	if a.to != "" {
		w.Header().Set("Edri-Go", browserAddress(r, a.to))
	}
	if a.next != "" {
		w.Header().Set("Edri-Next", browserAddress(r, a.next))
	}
	writeHTML(w, r, a.status, a.html)
}

func (h *Handler) serveAction(w http.ResponseWriter, r *http.Request) {
	// A closed tab must not leave an action half done.
	v, end := h.begin(r.WithContext(context.WithoutCancel(r.Context())), actionTimeout)
	defer end()
	act, a, err := v.action(w)
	if id := a.Get("once"); err == nil && (id == "" || len(id) > 64) {
		err = event.Errorf(event.CodeInvalid, "the form needs the field once, an id of at most 64 bytes")
	}
	if err != nil {
		h.writeProblem(w, r, err)
		return
	}
	v.Once = keyOf(act.Name, a)
	a.Del("once")
	h.clicks.once(click{v.User.Principal, v.Once}, func() answer {
		done, err := runAction(v.Visit, act, a)
		if err != nil {
			return h.problemAnswer(err)
		}
		h.shared.Forget()
		html := h.render("outcome", struct {
			ui.Outcome
			Command string
		}{done, commandOfAction(act, a)})
		return answer{http.StatusOK, show.Visible(html), done.Go, done.Next}
	}).write(w, r)
}

// runAction checks the confirmation, and acts.
func runAction(v *ui.Visit, act ui.Action, a url.Values) (ui.Outcome, error) {
	if act.Ask != nil {
		d, err := act.Ask(v, a)
		if err != nil {
			return ui.Outcome{}, err
		}
		if typed, name := strings.TrimSpace(a.Get("retype")), strings.TrimSpace(d.Retype); typed != name && typed != show.Visible(name) {
			return ui.Outcome{}, event.Errorf(event.CodeInvalid, "type %s to confirm", d.Retype)
		}
	}
	return act.Do(v, a)
}
