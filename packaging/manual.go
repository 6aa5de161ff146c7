package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// noEnvironment keeps the builder's settings out of what a program prints.
var noEnvironment = []string{}

// completions returns a program's scripts for three shells.
func completions(program string) ([]file, error) {
	var files []file
	for _, s := range []struct{ shell, path string }{
		{"bash", "share/bash-completion/completions/%s"},
		{"fish", "share/fish/vendor_completions.d/%s.fish"},
		{"zsh", "share/zsh/site-functions/_%s"},
	} {
		script, err := output("", noEnvironment, program, "completion", s.shell)
		if err != nil {
			return nil, err
		}
		files = append(files, file{path: fmt.Sprintf(s.path, filepath.Base(program)), mode: 0o644, data: script})
	}
	return files, nil
}

// manual returns a page for a command and for each command below it. The pages are made from
// --help, so the binaries need no code for them.
func (s *source) manual(program string, words ...string) ([]file, error) {
	text, err := output("", noEnvironment, program, append(slices.Clone(words), "--help")...)
	if err != nil {
		return nil, err
	}
	h, err := parseHelp(append([]string{filepath.Base(program)}, words...), string(text))
	if err != nil {
		return nil, err
	}
	pages := []file{{path: "share/man/man1/" + h.name() + ".1.gz", mode: 0o644, data: gzipped(h.page(s.version, s.time))}}
	for _, c := range h.commands() {
		below, err := s.manual(program, append(slices.Clone(words), c.term)...)
		if err != nil {
			return nil, err
		}
		pages = append(pages, below...)
	}
	return pages, nil
}

// help is the output of a command's --help.
type help struct {
	words       []string // such as edri, events, append
	description string
	sections    map[string][]string // the lines by their heading
}

var (
	helpHeadings = []string{"Usage:", "Aliases:", "Examples:", "Available Commands:", "Flags:", "Global Flags:"}
	commandLine  = regexp.MustCompile(`^(\S+) +(.*)`)
	flagLine     = regexp.MustCompile(`^ *(-.*?)  +(.*)`)
	sentenceEnd  = regexp.MustCompile(`[.:](\s|$)`)
)

func parseHelp(words []string, text string) (help, error) {
	description, rest, found := strings.Cut(text, "\n\nUsage:\n")
	h := help{words: words, description: description, sections: map[string][]string{}}
	if !found {
		return h, fmt.Errorf("the help of %s has no description or no usage", h.name())
	}
	heading := "Usage:"
	for line := range strings.SplitSeq(rest, "\n") {
		switch {
		case slices.Contains(helpHeadings, line):
			heading = line
		case strings.HasPrefix(line, "  "):
			h.sections[heading] = append(h.sections[heading], line[2:])
		case heading == "Available Commands:" && strings.HasSuffix(line, ":"): // the name of a group of commands
		case line != "" && !strings.HasPrefix(line, `Use "`):
			return h, fmt.Errorf("the help of %s has the line %q; teach parseHelp what it means", h.name(), line)
		}
	}
	return h, nil
}

func (h help) name() string { return strings.Join(h.words, "-") }

// entry is a flag or a command with its explanation.
type entry struct{ term, text string }

// entries reads a section's table. A line that does not match continues the entry before it.
func (h help) entries(heading string, pattern *regexp.Regexp) []entry {
	var list []entry
	for _, line := range h.sections[heading] {
		if m := pattern.FindStringSubmatch(line); m != nil {
			list = append(list, entry{m[1], m[2]})
		} else if len(list) > 0 {
			list[len(list)-1].text += " " + strings.TrimSpace(line)
		}
	}
	return list
}

func (h help) commands() []entry {
	return slices.DeleteFunc(h.entries("Available Commands:", commandLine), func(e entry) bool { return e.term == "help" })
}

// page returns the manual page in the language of man(7).
func (h help) page(version string, date time.Time) []byte {
	var r roff
	fmt.Fprintf(&r, ".TH %s 1 %s \"edri %s\"\n.ad l\n.nh\n", strings.ToUpper(h.name()), date.Format(time.DateOnly), version)
	summary := strings.Join(strings.Fields(sentenceEnd.Split(h.description, 2)[0]), " ")
	fmt.Fprintf(&r, ".SH NAME\n%s \\- %s\n", escape(h.name()), escape(summary))
	r.verbatim("SYNOPSIS", h.sections["Usage:"])
	r.prose("DESCRIPTION", h.description)
	r.verbatim("ALIASES", h.sections["Aliases:"])
	commands := h.commands()
	for i, c := range commands {
		commands[i].term = h.name() + "-" + c.term + "(1)"
	}
	r.list("COMMANDS", commands)
	r.list("OPTIONS", h.entries("Flags:", flagLine))
	r.list("GLOBAL OPTIONS", h.entries("Global Flags:", flagLine))
	r.verbatim("EXAMPLES", h.sections["Examples:"])
	other := programs[1-slices.Index(programs, h.words[0])]
	r.prose("SEE ALSO", cmp.Or(strings.Join(h.words[:len(h.words)-1], "-"), other)+"(1)")
	return []byte(r.String())
}

// roff is a manual page that is being written. Its methods add a section, unless it is empty.
type roff struct{ strings.Builder }

func (r *roff) verbatim(title string, lines []string) {
	if len(lines) > 0 {
		fmt.Fprintf(r, ".SH %s\n.nf\n%s\n.fi\n", title, escape(strings.Join(lines, "\n")))
	}
}

// prose fills paragraphs, but keeps the lines of a paragraph that has an indented table.
func (r *roff) prose(title, text string) {
	fmt.Fprintf(r, ".SH %s\n", title)
	for i, paragraph := range strings.Split(strings.ReplaceAll(text, "\t", "    "), "\n\n") {
		if i > 0 {
			r.WriteString(".PP\n")
		}
		if strings.Contains("\n"+paragraph, "\n ") {
			fmt.Fprintf(r, ".nf\n%s\n.fi\n", escape(paragraph))
		} else {
			fmt.Fprintln(r, escape(paragraph))
		}
	}
}

func (r *roff) list(title string, entries []entry) {
	if len(entries) > 0 {
		fmt.Fprintf(r, ".SH %s\n", title)
	}
	for _, e := range entries {
		fmt.Fprintf(r, ".TP\n\\fB%s\\fR\n%s\n", escape(e.term), escape(e.text))
	}
}

// escape keeps roff from obeying or beautifying text, so that a reader can paste an example.
func escape(text string) string {
	var b strings.Builder
	for i, c := range text {
		switch name := map[rune]string{'\\': `\e`, '-': `\-`, '\'': `\(aq`, '`': `\(ga`, '^': `\(ha`, '~': `\(ti`}[c]; {
		case name != "":
			b.WriteString(name)
		case c == '.' && (i == 0 || text[i-1] == '\n'):
			b.WriteString(`\&.`)
		case c > '~':
			fmt.Fprintf(&b, `\[u%04X]`, c)
		default:
			b.WriteRune(c)
		}
	}
	return b.String()
}
