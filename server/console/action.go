package console

import (
	"cmp"
	"context"
	"html/template"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// maxFormBytes leaves room for the largest event, with every byte escaped.
const maxFormBytes = 4 * event.MaxDataBytes

// action is a change that a button offers. Its functions get the button's arguments, and later also the
// dialog's fields.
type action struct {
	Name  string
	Label string
	Main  bool // the button has the accent colour
	// Destructive says that the action ends work or deletes something. Its button is red.
	Destructive bool
	// Needs returns the rights without which the button is not shown. An empty name stands for any name.
	Needs func(a url.Values) []core.Right
	// Ask returns the dialog that comes first. It is nil for a harmless action, which acts at the click.
	Ask func(v *visit, a url.Values) (dialog, error)
	// Command returns the command line that does the same.
	Command func(a url.Values) string
	Do      func(v *visit, a url.Values) (outcome, error)
}

// dialog asks for an action's input, and for confirmation.
type dialog struct {
	Title, Text string
	Body        template.HTML // under Text
	Repeats     []string      // work that the action does again
	Fields      []field
	Harmful     bool
	// Retype is a name that the user must type, for an action that destroys data.
	Retype string
	// Submit labels the button. Default: the action's Label.
	Submit string
}

// field is an input of a dialog.
type field struct {
	Name, Label, Hint, Value string
	Required                 bool
	Lines                    int      // more than 0: a text area
	Options                  []string // a choice
	Check                    bool     // a checkbox, which is ticked if Value is not empty
	Hidden                   bool
}

// outcome says what an action did.
type outcome struct {
	Text string
	Go   string // an address to open
	Data []byte // stays in the dialog, for the user to read
	Next string // the result of ask: a dialog to open
}

// actions is filled in init, and only read afterwards.
var actions = map[string]action{}

func addAction(a action) { actions[a.Name] = a }

func rights(verb core.Verb, object core.Object, name string) []core.Right {
	return []core.Right{{Verb: verb, Object: object, Name: name}}
}

// ask returns the address of an action's dialog.
func ask(name string, a url.Values) string { return address(Base+"do/"+name, a) }

// Button returns an action's button, or nothing if the user lacks a right. pairs are its arguments.
func (v *visit) Button(name string, pairs ...any) template.HTML {
	return v.button(actions[name].Label, name, "", pairs)
}

// ButtonAs is Button with another label.
func (v *visit) ButtonAs(label, name string, pairs ...any) template.HTML {
	return v.button(label, name, "", pairs)
}

// ButtonWith is ButtonAs for a list of arguments. An empty label is the action's own.
func (v *visit) ButtonWith(label, name string, pairs []any) template.HTML {
	return v.button(cmp.Or(label, actions[name].Label), name, "", pairs)
}

// SelectionButton is Button for the ticked rows of the page. The script adds them to the arguments.
func (v *visit) SelectionButton(name string, pairs ...any) template.HTML {
	return v.button(actions[name].Label, name, " data-selection disabled", pairs)
}

func (v *visit) button(label, name, attributes string, pairs []any) template.HTML {
	return v.styledButton(label, name, attributes, actions[name].Main, pairs)
}

func (v *visit) styledButton(label, name, attributes string, main bool, pairs []any) template.HTML {
	act, found := actions[name]
	a := url.Values{}
	for pair := range slices.Chunk(pairs, 2) { // a name may repeat
		if value := textOf(pair[1]); value != "" {
			a.Add(textOf(pair[0]), value)
		}
	}
	if !found || slices.ContainsFunc(act.Needs(a), v.lacks) {
		return ""
	}
	if act.Ask == nil {
		attributes += " data-direct"
	}
	if act.Destructive {
		attributes += ` class="danger"`
	} else if main {
		attributes += ` class="main"`
	}
	escape := template.HTMLEscapeString
	return template.HTML(`<button type="button" data-action="` + escape(name) + `" data-args="` + escape(a.Encode()) + `"` +
		attributes + `>` + escape(label) + `</button>`)
}

func (v *visit) lacks(r core.Right) bool {
	if r.Name == "" {
		return !v.MaySome(r.Verb, r.Object)
	}
	return !v.May(r.Verb, r.Object, r.Name)
}

// action identifies the user, and returns the action that the request names, with its arguments.
// The form comes last, so that a stranger cannot fill the memory with forms.
func (v *visit) action(w http.ResponseWriter) (action, url.Values, error) {
	if err := v.identify(); err != nil {
		return action{}, nil, err
	}
	r := v.request
	act, found := actions[r.PathValue("action")]
	if !found {
		return act, nil, event.Errorf(event.CodeNotFound, "the console has no action %q", r.PathValue("action"))
	}
	r.Body = http.MaxBytesReader(w, r.Body, maxFormBytes)
	if err := r.ParseForm(); err != nil {
		return act, nil, event.Errorf(event.CodeInvalid, "read the form: %v", err)
	}
	return act, withPlainQuantities(r.Form), nil
}

func (act action) command(a url.Values) string {
	if act.Command == nil {
		return ""
	}
	return act.Command(a)
}

func (h *Handler) serveDialog(w http.ResponseWriter, r *http.Request) {
	v, end := h.newVisit(r, readTimeout)
	defer end()
	act, a, err := v.action(w)
	d := dialog{Title: act.Label}
	if err == nil && act.Ask != nil {
		d, err = act.Ask(v, a)
	}
	if err != nil {
		h.writeProblem(w, r, err)
		return
	}
	writeHTML(w, r, http.StatusOK, h.renderDialog(act, d, a))
}

func (h *Handler) renderDialog(act action, d dialog, a url.Values) string {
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
		dialog
		Action             action
		Arguments, Command string
	}{d, act, arguments, act.command(a)}
	// The fields' values go back to the cluster, so their control characters stay.
	return visible(h.render("dialog-head", data)) + h.render("dialog-fields", data) + visible(h.render("dialog-foot", data))
}

// serveCommand returns an action's command for what the user has typed so far.
func (h *Handler) serveCommand(w http.ResponseWriter, r *http.Request) {
	v, end := h.newVisit(r, readTimeout)
	defer end()
	act, a, err := v.action(w)
	if err != nil {
		h.writeProblem(w, r, err)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = io.WriteString(w, act.command(a)) // a browser that is gone needs no answer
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
	v, end := h.newVisit(r.WithContext(context.WithoutCancel(r.Context())), actionTimeout)
	defer end()
	act, a, err := v.action(w)
	if id := a.Get("once"); err == nil && (id == "" || len(id) > 64) {
		err = event.Errorf(event.CodeInvalid, "the form needs the field once, an id of at most 64 bytes")
	}
	if err != nil {
		h.writeProblem(w, r, err)
		return
	}
	v.once = keyOf(act.Name, a)
	a.Del("once")
	h.clicks.once(click{v.user.Principal, v.once}, func() answer {
		done, err := act.run(v, a)
		if err != nil {
			return h.problemAnswer(err)
		}
		h.memos.clear()
		html := h.render("outcome", struct {
			outcome
			Command string
		}{done, act.command(a)})
		return answer{http.StatusOK, visible(html), done.Go, done.Next}
	}).write(w, r)
}

// confirms reports whether the request confirms a dialog. An Ask may then leave out what it only shows.
func (v *visit) confirms() bool { return v.once != "" }

// run checks the confirmation, and acts.
func (act action) run(v *visit, a url.Values) (outcome, error) {
	if act.Ask != nil {
		d, err := act.Ask(v, a)
		if err != nil {
			return outcome{}, err
		}
		if typed, name := strings.TrimSpace(a.Get("retype")), strings.TrimSpace(d.Retype); typed != name && typed != visible(name) {
			return outcome{}, event.Errorf(event.CodeInvalid, "type %s to confirm", d.Retype)
		}
	}
	return act.Do(v, a)
}
