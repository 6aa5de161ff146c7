package clitest

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/integration/reference"
)

// Reference describes a command and all commands below it in Markdown.
func Reference(t *testing.T, cmd *cobra.Command) string {
	t.Helper()
	path := cmd.CommandPath()
	level := min(max(len(strings.Fields(path)), 2), 3) // the site's search ignores deeper headings
	text := strings.Repeat("#", level) + " " + path + "\n\n"
	summary := reference.Sentence(t, path, cmd.Short) + "\n\n"
	if cmd.Name() == "completion" { // Cobra's own help differs between operating systems
		return text + summary + "Usage: `" + path + " bash|fish|powershell|zsh`\n\n"
	}
	text += cmp.Or(paragraphs(cmd.Long), summary)
	if !cmd.HasSubCommands() || cmd.Use != cmd.Name() {
		text += "Usage: `" + cmd.UseLine() + "`\n\n"
	}
	if len(cmd.Aliases) > 0 {
		text += "Alias: `" + strings.Join(cmd.Aliases, "`, `") + "`\n\n"
	}
	text += examples(t, cmd) + flagTable(t, cmd)
	for _, child := range cmd.Commands() {
		if child.IsAvailableCommand() {
			text += Reference(t, child)
		}
	}
	return text
}

// block matches consecutive indented lines, or consecutive lines of prose.
var block = regexp.MustCompile(`(?m)(^ .*\n)+|(^\S.*\n)+`)

// paragraphs converts a help text. Indented lines keep their layout.
func paragraphs(help string) string {
	var out strings.Builder
	for _, lines := range block.FindAllString(help+"\n", -1) {
		if lines[0] == ' ' {
			out.WriteString("```text\n" + lines + "```\n\n")
		} else {
			out.WriteString(reference.Markdown(lines) + "\n\n")
		}
	}
	return out.String()
}

func examples(t *testing.T, cmd *cobra.Command) string {
	t.Helper()
	if cmd.Example == "" {
		if !cmd.HasSubCommands() {
			t.Errorf("%s lacks an example", cmd.CommandPath())
		}
		return ""
	}
	for line := range strings.Lines(strings.ReplaceAll(cmd.Example, "\\\n", "")) {
		checkExample(t, cmd.Root(), strings.Fields(line))
	}
	return "```sh" + strings.ReplaceAll("\n"+cmd.Example, "\n  ", "\n") + "\n```\n\n"
}

// checkExample checks that the first call of the program in a line uses only existing long flags.
func checkExample(t *testing.T, root *cobra.Command, words []string) {
	t.Helper()
	start := slices.Index(words, root.Name())
	if start < 0 {
		return
	}
	cmd, arguments, err := root.Find(words[start+1:])
	if err != nil {
		t.Fatalf("the example %q: %v", words, err)
	}
	for _, word := range arguments {
		if word == "--" || word == "|" || word == "&&" || strings.Contains(word, "$(") {
			return
		}
		name, isFlag := strings.CutPrefix(word, "--")
		name, _, _ = strings.Cut(name, "=")
		if isFlag && cmd.Flag(name) == nil {
			t.Errorf("the example %q has the unknown flag --%s", words, name)
		}
	}
}

func flagTable(t *testing.T, cmd *cobra.Command) string {
	t.Helper()
	var rows strings.Builder
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		value, usage := pflag.UnquoteUsage(f)
		name := strings.TrimSpace("--" + f.Name + " " + strings.ReplaceAll(value, "|", `\|`))
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		description := reference.Sentence(t, cmd.CommandPath()+" --"+f.Name, usage)
		if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
			description += " The default is `" + strings.Trim(f.DefValue, "[]") + "`."
		}
		fmt.Fprintf(&rows, "| `%s` | %s |\n", name, description)
	})
	if rows.Len() == 0 {
		return ""
	}
	return "| Flag | Description |\n|---|---|\n" + rows.String() + "\n"
}
