package reference

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// pages is the directory of the pages, as seen from a package two levels below the module's root.
const pages = "../../docs/reference/"

// Check fails the test unless a generated section of a page has the wanted text.
// If EDRI_REFERENCE is "write", Check writes the section instead.
func Check(t *testing.T, page, section, want string) {
	t.Helper()
	before, got, after := split(t, page, section)
	want = "\n" + strings.TrimSpace(want) + "\n\n"
	if got == want {
		return
	}
	if os.Getenv("EDRI_REFERENCE") != "write" {
		t.Errorf("docs/reference/%s: the section %q differs from the code: run make reference", page, section)
		return
	}
	if err := os.WriteFile(pages+page, []byte(before+want+after), 0o644); err != nil {
		t.Fatal(err)
	}
}

// split returns the text of a generated section, and the rest of its page.
func split(t *testing.T, page, section string) (before, text, after string) {
	t.Helper()
	content, err := os.ReadFile(pages + page)
	if err != nil {
		t.Fatal(err)
	}
	begin := "<!-- make reference: " + section + " -->\n"
	const end = "<!-- end -->\n"
	before, text, _ = strings.Cut(string(content), begin)
	text, after, ok := strings.Cut(text, end)
	if !ok {
		t.Fatalf("%s lacks %q or its %q", page, begin, end)
	}
	return before + begin, text, end + after
}

// Sentence turns the description of an item into a sentence in Markdown.
// It fails the test if the description has fewer than two words.
func Sentence(t *testing.T, item, description string) string {
	t.Helper()
	if len(strings.Fields(description)) < 2 {
		t.Errorf("%s lacks a description", item)
		return ""
	}
	return Markdown(strings.ToUpper(description[:1])+strings.TrimSuffix(description[1:], ".")) + "."
}

// notProse matches a quoted command, a flag, or a character that Markdown would interpret.
var notProse = regexp.MustCompile(`'edri[ -][^']+'|\B--[a-z][a-z-]*|[\\*<>\[\]|]|\b_`)

// Markdown turns a paragraph of plain text into one line of Markdown, with commands and flags as code.
func Markdown(text string) string {
	return notProse.ReplaceAllStringFunc(strings.Join(strings.Fields(text), " "), func(match string) string {
		if len(match) == 1 {
			return `\` + match
		}
		return "`" + strings.Trim(match, "'") + "`"
	})
}
