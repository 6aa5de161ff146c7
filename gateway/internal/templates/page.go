package templates

import (
	"errors"
	"html/template"
	"io"
	"strings"

	"github.com/edri-io/edri/gateway/internal/live"
)

// Page is a template with the facts that its text gives.
type Page struct {
	*template.Template
	Blocks live.Blocks // that update themselves
	// Personal: the page may show the user.
	Personal bool
	// Paged and HasMessage: the page may use .Paging, and .Message.
	Paged, HasMessage bool

	Checkboxes Checkboxes
}

// Parse returns a page that may use the templates of parts, whose text is common.
func Parse(parts *template.Template, name, text, common string) (*Page, error) {
	set, err := parts.Clone()
	if err != nil {
		return nil, err
	}
	uses := func(name string) bool { return strings.Contains(text, name) || strings.Contains(common, name) }
	made := &Page{Personal: uses("User"), Paged: uses("Paging"), HasMessage: uses("Message")}
	if made.Template, err = set.New(name).Parse(text); err != nil {
		return nil, err
	}
	if made.Blocks, err = live.FindBlocks(made.Template); err != nil {
		return nil, err
	}
	made.Checkboxes = findCheckboxes(made.Template)
	// Whether all values stand where they can be escaped is known when the page begins to write.
	if err := made.Execute(nowhere{}, nil); errors.As(err, new(*template.Error)) {
		return nil, err
	}
	return made, nil
}

// nowhere ends a template as soon as it writes.
type nowhere struct{}

func (nowhere) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }
