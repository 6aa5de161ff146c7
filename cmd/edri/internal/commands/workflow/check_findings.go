package workflow

import (
	"fmt"
	"io"
	"regexp"

	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/internal/base/plural"
)

// numbersOfRun matches the numbers in which the equal findings of two runs differ.
var numbersOfRun = regexp.MustCompile(`\b(revision|step|request|child|event|timer|call|[a-z]+\.[a-z]+) \d+\b`)

// findings groups the equal results of a check, so that one change of the code gives one line.
type findings struct {
	groups []*finding
	byText map[string]*finding
}

type finding struct {
	run, text string // of the first run
	others    int
}

func (f *findings) add(run, text string) {
	key := numbersOfRun.ReplaceAllString(text, "$1")
	if group := f.byText[key]; group != nil {
		group.others++
		return
	}
	if f.byText == nil {
		f.byText = map[string]*finding{}
	}
	f.byText[key] = &finding{run: run, text: text}
	f.groups = append(f.groups, f.byText[key])
}

func (f *findings) lines() (lines []string) {
	for _, g := range f.groups {
		runs := g.run
		if g.others > 0 {
			runs += " and " + plural.Count(g.others, "other run")
		}
		lines = append(lines, runs+": "+g.text)
	}
	return lines
}

func (f *findings) write(out io.Writer) error {
	for _, line := range f.lines() {
		if _, err := fmt.Fprintln(out, line); err != nil {
			return output.WrapWrite(err)
		}
	}
	return nil
}
