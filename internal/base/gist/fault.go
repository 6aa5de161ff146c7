package gist

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// The history gives the reason "panic" for an exception in Python or JavaScript too.
const (
	reasonPanic     = "panic"
	reasonException = "exception"
)

// Fault describes the fault that has paused a run. The type of an exception in a script comes first.
// Filters and the ids of failure groups depend on this text. Error makes it fit for people.
func Fault(reason, text string) string {
	if text == "" {
		return ""
	}
	if exception, ok := inScript(text); ok && reason == reasonPanic {
		return exception
	}
	return reason + ": " + text
}

// Reason returns the reason of a pause for people, given its Fault. It calls an exception by that name.
func Reason(reason, fault string) string {
	if reason == reasonPanic && fault != "" && !strings.HasPrefix(Error(fault), reasonPanic+": ") {
		return reasonException
	}
	return reason
}

// AsException returns the text with which to record a fault of Python or JavaScript code. It adds a class if the text
// has neither a class nor a place, because Error and Reason would take it for a panic of Go code.
func AsException(text string) string {
	if _, ok := exception(text); ok {
		return text
	}
	return "Error: " + text
}

var (
	// classFirst matches an exception whose place is missing or has an unusual name, such as bin/work:3.
	classFirst = regexp.MustCompile(`^(\S+:\d+: )?(\w*(Error|Exception)(: |$)|[A-Z][a-z]\w*: )`)
	// scriptFirst matches the places of scripts that inScript does not know, such as <stdin>:3.
	scriptFirst = regexp.MustCompile(`^(<[^>]+>|\S*\[(eval\d*|stdin)\]|\S+\.[jt]sx):\d+: `)
)

// exception returns the text of a panic for people, if it comes from Python or JavaScript.
func exception(text string) (_ string, ok bool) {
	if placed, ok := inScript(text); ok {
		return placed, true
	}
	text, emptyPlace := strings.CutPrefix(text, ": ") // as TypeScript reports it
	return text, emptyPlace || classFirst.MatchString(text) || scriptFirst.MatchString(text)
}

// inScript returns "TYPE: MESSAGE (FILE:LINE)" for the text "FILE:LINE: TYPE: MESSAGE", with which workers in
// Python and TypeScript report an exception.
func inScript(text string) (_ string, ok bool) {
	place, exception, found := strings.Cut(text, ": ")
	file, hasLine := strings.CutSuffix(strings.TrimRight(place, "0123456789"), ":")
	if !found || !hasLine || !slices.Contains(scripts, path.Ext(file)) {
		return "", false
	}
	return exception + " (" + place[strings.LastIndexAny(place, `/\`)+1:] + ")", true
}

var scripts = []string{".py", ".js", ".mjs", ".cjs", ".ts", ".mts", ".cts"}
