package ui

import (
	"cmp"
	"html/template"
	"net/url"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/server/console/internal/show"
)

// Action is a change that a button offers. Its functions get the button's arguments, and later also the
// dialog's fields.
type Action struct {
	Name  string
	Label string
	Main  bool // the button has the accent colour
	// Destructive says that the action ends work or deletes something. Its button is red.
	Destructive bool
	// Needs returns the rights without which the button is not shown. An empty name stands for any name.
	Needs func(a url.Values) []core.Right
	// Ask returns the dialog that comes first. It is nil for a harmless action, which acts at the click.
	Ask func(v *Visit, a url.Values) (Dialog, error)
	// Command returns the command line that does the same.
	Command func(a url.Values) string
	Do      func(v *Visit, a url.Values) (Outcome, error)
}

// Dialog asks for an action's input, and for confirmation.
type Dialog struct {
	Title, Text string
	Body        template.HTML // under Text
	Repeats     []string      // work that the action does again
	Fields      []Field
	Harmful     bool
	// Retype is a name that the user must type, for an action that destroys data.
	Retype string
	// Submit labels the button. Default: the action's Label.
	Submit string
}

// Field is an input of a dialog.
type Field struct {
	Name, Label, Hint, Value string
	Required                 bool
	Lines                    int      // more than 0: a text area
	Options                  []string // a choice
	Check                    bool     // a checkbox, which is ticked if Value is not empty
	Hidden                   bool
}

// Outcome says what an action did.
type Outcome struct {
	Text string
	Go   string // an address to open
	Data []byte // stays in the dialog, for the user to read
	Next string // the result of Ask: a dialog to open
}

// Rights returns a list of one right.
func Rights(verb core.Verb, object core.Object, name string) []core.Right {
	return []core.Right{{Verb: verb, Object: object, Name: name}}
}

// Ask returns the address of an action's dialog.
func Ask(name string, a url.Values) string { return show.Address(show.Base+"do/"+name, a) }

// Action returns the action with a name.
func (v *Visit) Action(name string) Action { return v.shared.Catalog.Actions[name] }

// Button returns an action's button, or nothing if the user lacks a right. pairs are its arguments.
func (v *Visit) Button(name string, pairs ...any) template.HTML {
	return v.button(v.Action(name).Label, name, "", pairs)
}

// ButtonAs is Button with another label.
func (v *Visit) ButtonAs(label, name string, pairs ...any) template.HTML {
	return v.button(label, name, "", pairs)
}

// ButtonWith is ButtonAs for a list of arguments. An empty label is the action's own.
func (v *Visit) ButtonWith(label, name string, pairs []any) template.HTML {
	return v.button(cmp.Or(label, v.Action(name).Label), name, "", pairs)
}

// SelectionButton is Button for the ticked rows of the page. The script adds them to the arguments.
func (v *Visit) SelectionButton(name string, pairs ...any) template.HTML {
	return v.button(v.Action(name).Label, name, " data-selection disabled", pairs)
}

func (v *Visit) button(label, name, attributes string, pairs []any) template.HTML {
	return v.StyledButton(label, name, attributes, v.Action(name).Main, pairs)
}

// StyledButton returns the button of an action with more HTML attributes. main gives it the accent colour.
func (v *Visit) StyledButton(label, name, attributes string, main bool, pairs []any) template.HTML {
	act, found := v.shared.Catalog.Actions[name]
	a := url.Values{}
	for pair := range slices.Chunk(pairs, 2) { // a name may repeat
		if value := show.TextOf(pair[1]); value != "" {
			a.Add(show.TextOf(pair[0]), value)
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

func (v *Visit) lacks(r core.Right) bool {
	if r.Name == "" {
		return !v.MaySome(r.Verb, r.Object)
	}
	return !v.May(r.Verb, r.Object, r.Name)
}

// Confirms reports whether the request confirms a dialog. An Ask may then leave out what it only shows.
func (v *Visit) Confirms() bool { return v.Once != "" }
