package shell

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Command is a call of edri. Its methods return a changed copy.
type Command struct {
	name  string
	args  []string
	flags string // quoted, each after a space
	// hasNUL says that no program can get these words.
	hasNUL bool
}

// Edri returns a command with its arguments. name is the program's own text, such as "kv put".
func Edri(name string, args ...string) Command { return Command{name: name}.Args(args...) }

// Args adds arguments.
func (c Command) Args(args ...string) Command {
	c.args = slices.Concat(c.args, args)
	c.hasNUL = c.hasNUL || slices.ContainsFunc(args, hasNUL)
	return c
}

// Flag adds a flag for each value that is not empty. name has no dashes.
func (c Command) Flag(name string, values ...string) Command {
	for _, value := range values {
		if value != "" {
			c.flags += " --" + name + " " + Word(value)
			c.hasNUL = c.hasNUL || hasNUL(value)
		}
	}
	return c
}

// Switch adds a flag without a value, if on is true.
func (c Command) Switch(name string, on bool) Command {
	if on {
		c.flags += " --" + name
	}
	return c
}

// String returns the command line. If an argument looks like a flag, all arguments follow "--".
// The line is empty if a word has a NUL, since a shell would cut the word there.
func (c Command) String() string {
	switch {
	case c.hasNUL:
		return ""
	case len(c.args) == 0:
		return "edri " + c.name + c.flags
	case slices.ContainsFunc(c.args, func(arg string) bool { return strings.HasPrefix(arg, "-") }):
		return "edri " + c.name + c.flags + " -- " + Words(c.args...)
	}
	return "edri " + c.name + " " + Words(c.args...) + c.flags
}

func hasNUL(text string) bool { return strings.Contains(text, "\x00") }

// Words is Word for several texts.
func Words(texts ...string) string {
	words := make([]string, len(texts))
	for i, text := range texts {
		words[i] = Word(text)
	}
	return strings.Join(words, " ")
}

// Word quotes a text for a shell. That does not keep it from being a flag: use Command for arguments.
func Word(text string) string {
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_./:@%+=,", r)
	}
	switch {
	case !utf8.ValidString(text) || strings.ContainsFunc(text, Invisible):
		return escaped(text)
	case text == "" || text[0] == '-' || text[0] == '=' || strings.ContainsFunc(text, special): // zsh expands =NAME
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	return text
}

func escaped(text string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		switch {
		case c == '\n':
			b.WriteString(`\n`)
		case c < ' ' || c > '~' || c == '\'' || c == '\\':
			fmt.Fprintf(&b, `\x%02x`, c)
		default:
			b.WriteByte(c)
		}
	}
	return "$'" + b.String() + "'"
}

// Invisible reports whether a character shows nothing, or passes for a space.
func Invisible(r rune) bool {
	const blankBraille = 0x2800
	if r < utf8.RuneSelf {
		return r < ' ' || r > '~'
	}
	return !unicode.IsPrint(r) || r == blankBraille || unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
}
