package console

import (
	"embed"
	"fmt"
	"html/template"
	"strings"
	"sync"

	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

//go:embed all:templates
var files embed.FS

var (
	parseOnce sync.Once
	parsed    *template.Template
)

// execute renders a file of this folder by its name with ".html", or a template that such a file defines.
// The first call parses them all, so that programs which serve no console do not pay for that.
func execute(name string, data any) (string, error) {
	parseOnce.Do(func() {
		parsed = template.Must(template.New("").Funcs(functions).ParseFS(files, "templates/*.html"))
	})
	var b strings.Builder
	if err := parsed.ExecuteTemplate(&b, name, data); err != nil {
		return "", fmt.Errorf("render %s: %w", name, err)
	}
	return b.String(), nil
}

// functions are what templates may call.
var functions = template.FuncMap{
	"link": link, "rowID": rowID, "words": strings.Fields,
	"number": number, "bytes": byteSize, "duration": duration, "plural": plural, "short": shortText,
	"ago": ago, "exact": exact,
	"data": dataTree, "preview": preview, "command": command, "edri": shell.Edri,
	"problem": newProblem, "errorText": gist.Error, "isPanic": explain.IsPanic,
	"sentence": sentence, "errorSentence": errorSentence, "keyLimits": explain.KeyLimits, "queueKey": explain.QueueKey,
	"noMatch": func(thing string) problem {
		return problem{Title: "No " + thing + " matches", Remedy: "The search compares the beginning of the name.", Picture: "empty"}
	},
	"empty": func(title, text, command string) problem {
		return problem{Title: title, Remedy: text, Command: command, Picture: "empty"}
	},
}
