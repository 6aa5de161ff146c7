package main

import (
	"regexp"
	"strings"
)

var (
	// hiddenCommand is a line for tests; see integration/guide.
	hiddenCommand = regexp.MustCompile(`(?m)^<!-- \w+: .* -->$`)
	// codeOrLink matches code too, so that nothing within code counts as a link.
	codeOrLink = regexp.MustCompile("(?ms)^```.*?^```|`[^`]*`|" + `\[([^\[\]]*)\]\(([^):\s#]+)(#[^)]*)?\)`)
)

// link leads to another file of the checkout. The file is relative to the page; an anchor has its "#".
type link struct{ text, file, anchor string }

func (l link) String() string { return "[" + l.text + "](" + l.file + l.anchor + ")" }

// forReaders returns a page without its hidden commands, and with its links replaced.
func forReaders(page string, replace func(link) string) string {
	return codeOrLink.ReplaceAllStringFunc(hiddenCommand.ReplaceAllString(page, ""), func(found string) string {
		if strings.HasPrefix(found, "`") {
			return found
		}
		parts := codeOrLink.FindStringSubmatch(found)
		return replace(link{parts[1], parts[2], parts[3]})
	})
}
