package templates

import (
	"embed"
	"fmt"
	"html/template"
	"strings"
	"sync"

	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/explain"
)

//go:embed *.html
var files embed.FS

var (
	parseOnce sync.Once
	parsed    *template.Template
)

// Execute renders a file of this folder by its name with ".html", or a template that such a file defines.
// The first call parses them all, so that programs which serve no console do not pay for that.
func Execute(name string, data any) (string, error) {
	parseOnce.Do(func() {
		parsed = template.Must(template.New("").Funcs(functions).ParseFS(files, "*.html"))
	})
	var b strings.Builder
	if err := parsed.ExecuteTemplate(&b, name, data); err != nil {
		return "", fmt.Errorf("render %s: %w", name, err)
	}
	return b.String(), nil
}

// functions are what templates may call.
var functions = template.FuncMap{
	"link": show.Link, "rowID": show.RowID, "words": strings.Fields,
	"number": show.Number, "bytes": show.ByteSize, "duration": show.Duration, "plural": show.Plural, "short": show.ShortText,
	"ago": show.Ago, "exact": show.Exact,
	"data": show.DataTree, "preview": show.Preview, "command": show.Command, "edri": shell.Edri,
	"problem": show.NewProblem, "errorText": gist.Error, "isPanic": explain.IsPanic,
	"sentence": show.Sentence, "errorSentence": show.ErrorSentence, "keyLimits": explain.KeyLimits, "queueKey": explain.QueueKey,
	"noMatch": func(thing string) show.Problem {
		return show.Problem{Title: "No " + thing + " matches", Remedy: "The search compares the beginning of the name.", Picture: "empty"}
	},
	"empty": func(title, text, command string) show.Problem {
		return show.Problem{Title: title, Remedy: text, Command: command, Picture: "empty"}
	},
}
