package console

import (
	"cmp"
	"html/template"
	"net/url"
	"slices"

	"github.com/edri-io/edri/core"
)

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

func rights(verb core.Verb, object core.Object, name string) []core.Right {
	return []core.Right{{Verb: verb, Object: object, Name: name}}
}

// ask returns the address of an action's dialog.
func ask(name string, a url.Values) string { return address(Base+"do/"+name, a) }

// action returns the action with a name.
func (v *visit) action(name string) action { return v.shared.Catalog.Actions[name] }

// Button returns an action's button, or nothing if the user lacks a right. pairs are its arguments.
func (v *visit) Button(name string, pairs ...any) template.HTML {
	return v.button(v.action(name).Label, name, "", pairs)
}

// ButtonAs is Button with another label.
func (v *visit) ButtonAs(label, name string, pairs ...any) template.HTML {
	return v.button(label, name, "", pairs)
}

// ButtonWith is ButtonAs for a list of arguments. An empty label is the action's own.
func (v *visit) ButtonWith(label, name string, pairs []any) template.HTML {
	return v.button(cmp.Or(label, v.action(name).Label), name, "", pairs)
}

// SelectionButton is Button for the ticked rows of the page. The script adds them to the arguments.
func (v *visit) SelectionButton(name string, pairs ...any) template.HTML {
	return v.button(v.action(name).Label, name, " data-selection disabled", pairs)
}

func (v *visit) button(label, name, attributes string, pairs []any) template.HTML {
	return v.styledButton(label, name, attributes, v.action(name).Main, pairs)
}

func (v *visit) styledButton(label, name, attributes string, main bool, pairs []any) template.HTML {
	act, found := v.shared.Catalog.Actions[name]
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

// confirms reports whether the request confirms a dialog. An Ask may then leave out what it only shows.
func (v *visit) confirms() bool { return v.once != "" }
