package clitest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/integration/reference"
)

// Reference describes a program and all its commands in Markdown. Paragraphs and flags that several commands of one
// group have in common stand once, below the group's heading.
func Reference(t *testing.T, root *cobra.Command) string {
	t.Helper()
	text := describe(t, root).markdown(shared{})
	for _, cmd := range available(root) {
		members := describeBelow(t, cmd)
		common := findShared(cmd.CommandPath(), members)
		text += describe(t, cmd).markdown(shared{}) + common.markdown()
		for _, member := range members {
			text += member.markdown(common)
		}
	}
	return text
}

// description has the parts of one command's help, in Markdown.
type description struct {
	path       string
	paragraphs []string // the first one is the summary
	usage      string   // with the aliases and the examples
	flags      []flagRow
}

// flagRow is a flag's long name, and its row in a table.
type flagRow struct{ name, row string }

func available(cmd *cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(cmd.Commands()), func(child *cobra.Command) bool { return !child.IsAvailableCommand() })
}

func describeBelow(t *testing.T, cmd *cobra.Command) (all []description) {
	t.Helper()
	if cmd.Name() == "completion" {
		return nil
	}
	for _, child := range available(cmd) {
		all = append(all, describe(t, child))
		all = append(all, describeBelow(t, child)...)
	}
	return all
}

// usualAliases are explained once, in the page's introduction.
var usualAliases = map[string]string{"ls": "list", "show": "describe"}

func describe(t *testing.T, cmd *cobra.Command) description {
	t.Helper()
	path := cmd.CommandPath()
	d := description{path: path, paragraphs: []string{reference.Sentence(t, path, cmd.Short) + "\n\n"}}
	if cmd.Name() == "completion" { // Cobra's own help differs between operating systems
		d.usage = "Usage: `" + path + " bash|fish|powershell|zsh`\n\n"
		return d
	}
	if cmd.Long != "" {
		d.paragraphs = paragraphs(cmd.Long)
	}
	if cmd.Use != cmd.Name() { // otherwise the line would only repeat the heading
		d.usage = "Usage: `" + strings.TrimSuffix(cmd.UseLine(), " [flags]") + "`\n\n"
	}
	if len(cmd.Aliases) > 0 && !slices.Equal(cmd.Aliases, []string{usualAliases[cmd.Name()]}) {
		d.usage += "Alias: " + codeList(cmd.Aliases) + "\n\n"
	}
	d.usage += examples(t, cmd)
	d.flags = flagRows(t, cmd)
	return d
}

// markdown returns the command's section, with links in place of the parts that stand in common.
func (d description) markdown(common shared) string {
	level := min(max(len(strings.Fields(d.path)), 2), 3) // the site's search ignores deeper headings
	text := strings.Repeat("#", level) + " " + d.path + "\n\n" + d.paragraphs[0]
	own := slices.DeleteFunc(slices.Clone(d.paragraphs[1:]), common.hasParagraph)
	text += strings.Join(own, "")
	if len(own) < len(d.paragraphs[1:]) {
		text += "The group has [further notes](" + common.anchor() + ") for this command.\n\n"
	}
	text += d.usage
	var ownFlags []flagRow
	var sharedNames []string
	for _, f := range d.flags {
		if slices.Contains(common.flags, f) {
			sharedNames = append(sharedNames, "--"+f.name)
		} else {
			ownFlags = append(ownFlags, f)
		}
	}
	text += flagTable("Flag", ownFlags)
	if len(sharedNames) > 0 {
		text += "[Shared flags](" + common.anchor() + "): " + codeList(sharedNames) + "\n\n"
	}
	return text
}

func codeList(words []string) string { return "`" + strings.Join(words, "`, `") + "`" }

// block matches consecutive indented lines, or consecutive lines of prose.
var block = regexp.MustCompile(`(?m)(^ .*\n)+|(^\S.*\n)+`)

// paragraphs converts a help text. Indented lines keep their layout, and belong to the paragraph before them.
func paragraphs(help string) (all []string) {
	for _, lines := range block.FindAllString(help+"\n", -1) {
		if lines[0] == ' ' {
			all[len(all)-1] += "```text\n" + lines + "```\n\n"
		} else {
			all = append(all, reference.Markdown(lines)+"\n\n")
		}
	}
	return all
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
	if strings.TrimSpace(cmd.Example) == cmd.CommandPath() {
		return "" // it would only repeat the heading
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

func flagRows(t *testing.T, cmd *cobra.Command) (rows []flagRow) {
	t.Helper()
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
		rows = append(rows, flagRow{f.Name, fmt.Sprintf("| `%s` | %s |\n", name, description)})
	})
	return rows
}

func flagTable(title string, flags []flagRow) string {
	if len(flags) == 0 {
		return ""
	}
	var table strings.Builder
	table.WriteString("| " + title + " | Description |\n|---|---|\n")
	for _, f := range flags {
		table.WriteString(f.row)
	}
	return table.String() + "\n"
}
