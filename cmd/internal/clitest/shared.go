package clitest

import (
	"maps"
	"slices"
	"strings"
)

// shared has the paragraphs and flags that several commands of one group have in common.
type shared struct {
	group      string              // the group's path, such as "edri workflow"
	paragraphs []string            // in the order of their first use
	commands   map[string][]string // the commands that have each paragraph, without the group's path
	flags      []flagRow           // sorted by name, with one row for each name
}

func findShared(group string, members []description) shared {
	s := shared{group: group, commands: map[string][]string{}, flags: sharedFlags(members)}
	for _, member := range members {
		for _, paragraph := range member.paragraphs[1:] {
			if s.commands[paragraph] == nil {
				s.paragraphs = append(s.paragraphs, paragraph)
			}
			s.commands[paragraph] = append(s.commands[paragraph], strings.TrimPrefix(member.path, group+" "))
		}
	}
	s.paragraphs = slices.DeleteFunc(s.paragraphs, func(paragraph string) bool { return !s.hasParagraph(paragraph) })
	return s
}

// sharedFlags returns the rows that several commands have. If a name has several meanings, only the most frequent one
// is shared, so that a reader finds one row for each name.
func sharedFlags(members []description) (flags []flagRow) {
	uses := map[flagRow]int{}
	mostUsed := map[string]flagRow{}
	for _, member := range members {
		for _, f := range member.flags {
			uses[f]++
			if uses[f] > max(1, uses[mostUsed[f.name]]) {
				mostUsed[f.name] = f
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(mostUsed)) {
		flags = append(flags, mostUsed[name])
	}
	return flags
}

func (s shared) hasParagraph(paragraph string) bool { return len(s.commands[paragraph]) > 1 }

func (s shared) anchor() string { return "#" + strings.ReplaceAll(s.group, " ", "-") }

// markdown returns the text below the group's heading. Each run of paragraphs begins with the commands that it is for.
func (s shared) markdown() string {
	var text strings.Builder
	var previous []string
	for _, paragraph := range s.paragraphs {
		if commands := s.commands[paragraph]; !slices.Equal(commands, previous) {
			text.WriteString("**Notes for " + codeList(commands) + "**\n\n")
			previous = commands
		}
		text.WriteString(paragraph)
	}
	return text.String() + flagTable("Shared flag", s.flags)
}
