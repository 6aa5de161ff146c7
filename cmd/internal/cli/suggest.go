package cli

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/internal/base/spelling"
)

// maxSuggestions is the longest list that still helps. Beyond it, --help is the better answer.
const maxSuggestions = 4

// synonyms are groups of words that different tools use for one command or flag.
var synonyms = [][]string{
	{"rm", "delete", "del", "remove"},
	{"create", "add", "new"},
	{"show", "describe", "get", "info", "status"},
	{"put", "set"},
	{"tail", "watch", "follow"},
	{"run", "start", "serve"},
	{"append", "publish"},
	{"kv", "keys"},
	{"data", "input"},
	{"server", "url"},
	{"output", "format", "json"},
}

// UnknownCommand returns the error for a word that names no command of parent. It suggests
// similar commands, or commands of that name one level down.
func UnknownCommand(parent *cobra.Command, typed string) error {
	commands := commandsOf(parent)
	var meant []string
	for _, name := range similar(typed, slices.Collect(maps.Keys(commands))) {
		meant = append(meant, "'"+commands[name].CommandPath()+"'")
	}
	for _, child := range parent.Commands() {
		if cmd, ok := commandsOf(child)[typed]; ok {
			meant = append(meant, "'"+cmd.CommandPath()+"'")
		}
	}
	return fmt.Errorf("unknown command %q for %q%s", typed, parent.CommandPath(), didYouMean(meant))
}

// FlagError adds suggestions to the error for an unknown flag. It returns other errors
// unchanged.
func FlagError(cmd *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return err
	}
	// In "edri evnts tail --last 1" the mistake is the command, though cobra stops at the flag.
	if args := cmd.Flags().Args(); len(args) > 0 && isGroup(cmd) {
		return UnknownCommand(cmd, args[0])
	}
	if letters := unknown.GetSpecifiedShortnames(); letters != "" {
		if name, _, _ := strings.Cut(letters, "="); cmd.Flags().Lookup(name) != nil {
			return fmt.Errorf("unknown flag: -%s%s", name, didYouMean([]string{"--" + name}))
		}
		return fmt.Errorf("%w; if this is an argument, put -- before it", err)
	}
	var names, meant []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	for _, name := range similar(unknown.GetSpecifiedName(), names) {
		meant = append(meant, "--"+name)
	}
	return fmt.Errorf("%w%s", err, didYouMean(meant))
}

// isGroup reports whether cmd has commands and takes no arguments of its own.
func isGroup(cmd *cobra.Command) bool { return cmd.HasSubCommands() && cmd.Use == cmd.Name() }

// commandsOf returns the commands of parent by their names and aliases.
func commandsOf(parent *cobra.Command) map[string]*cobra.Command {
	commands := map[string]*cobra.Command{}
	for _, cmd := range parent.Commands() {
		if cmd.Hidden {
			continue
		}
		commands[cmd.Name()] = cmd
		for _, alias := range cmd.Aliases {
			commands[alias] = cmd
		}
	}
	return commands
}

// similar returns the names that typed may stand for. It tries synonyms, then misspellings,
// then abbreviations.
func similar(typed string, names []string) []string {
	typed = strings.ToLower(typed)
	if found := filter(names, func(name string) bool { return areSynonyms(typed, name) }); len(found) > 0 {
		return found
	}
	maxEdits := 2
	if len(typed) <= 4 {
		maxEdits = 1
	}
	if found := spelling.Nearest(typed, names, maxEdits); len(found) > 0 {
		return found
	}
	return filter(names, func(name string) bool {
		return strings.HasPrefix(name, typed) || strings.HasSuffix(name, "-"+typed)
	})
}

func areSynonyms(a, b string) bool {
	return slices.ContainsFunc(synonyms, func(words []string) bool {
		return slices.Contains(words, a) && slices.Contains(words, b)
	})
}

func filter(names []string, keep func(string) bool) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !keep(name) })
}

// didYouMean returns the end of an error message, or "" if there is no useful suggestion.
func didYouMean(meant []string) string {
	meant = slices.Compact(slices.Sorted(slices.Values(meant)))
	if len(meant) == 0 || len(meant) > maxSuggestions {
		return ""
	}
	return "; did you mean " + strings.Join(meant, " or ") + "?"
}
