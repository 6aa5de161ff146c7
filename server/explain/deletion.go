package explain

import (
	"cmp"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/plural"
)

// maxLossLines is how many readers Deletion names.
const maxLossLines = 50

// Deletion returns a sentence for each reader that a deletion concerns, and for each place that it does not reach.
func Deletion(p client.DeletionPreview) (lines []string) {
	for _, l := range p.Losses[:min(len(p.Losses), maxLossLines)] {
		lines = append(lines, lossText(l))
	}
	if others := len(p.Losses) - len(lines) + int(p.Unlisted); others > 0 {
		lines = append(lines, "the deletion concerns "+plural.Count(others, "more reader"))
	}
	return append(lines, Unreached(p.Unreached)...)
}

// Unreached returns a sentence for each place that a deletion does not reach.
func Unreached(places []client.Unreached) (lines []string) {
	for _, u := range places {
		lines = append(lines, unreachedText(u))
	}
	return lines
}

// EventCount writes a number of events. more says that there may be others.
func EventCount(n uint64, more bool) string {
	if more {
		return "at least " + plural.Count(int(n), "event")
	}
	return plural.Count(int(n), "event")
}

func lossText(l client.Loss) string {
	reader, which := l.Kind+" "+l.Name, "that it still needs"
	switch l.Kind {
	case "subscription", "push":
		which = "that it has not handled"
	case "run":
		if l.Name == "" {
			reader = "a run"
		}
	case "dead_letter":
		reader, which = "subscription "+l.Name, "of dead letters"
	case "link":
		which = "that the other side has not confirmed"
	}
	where := fmt.Sprintf("positions %d to %d", l.From, l.To)
	if l.From == l.To {
		where = "position " + l.From.String()
	}
	events := fmt.Sprintf("%s %s (%s)", EventCount(l.Events, l.More), which, where)
	switch {
	case !l.Held:
		return reader + " loses " + events
	case l.Kind == "run" || l.Kind == "tunnel" || l.Kind == "request":
		return reader + " holds back " + events
	}
	return reader + " holds back " + events + ", up to its --max-hold-age and --max-hold-bytes"
}

func unreachedText(u client.Unreached) string {
	switch u.Kind {
	case "link":
		return fmt.Sprintf("not reached: the other side of link %s may have copies; purge and erase there too", u.Name)
	case "delayed":
		return fmt.Sprintf("not reached: %s for purged streams; see 'edri events delayed ls' and 'edri events delayed cancel'",
			plural.Count(int(u.Count), "delayed event"))
	case "requests":
		return fmt.Sprintf("not reached: no response was found for %s, the first at position %s; if a handler chose its response's type and correlation, purge that stream too",
			plural.Count(int(u.Count), "old request"), u.Name)
	case "responses":
		return fmt.Sprintf("not reached: %s to deleted requests of unknown streams, the first at position %s; read from there, and purge what must go",
			plural.Count(int(u.Count), "response"), u.Name)
	case "output":
		return fmt.Sprintf("not reached: %s named like the output of a purged run; check and purge %s",
			plural.Count(int(u.Count), "stream"), cmp.Or(u.Name, "output/ID"))
	case "archive":
		return "not reached: the archive (continuous backup) keeps the data until about " + Time(u.Until) + "; see 'edri archive status'"
	case "backups":
		return "not reached: earlier backup files, and incremental backups that build on them; take a full backup, and delete them"
	case "exports":
		return "not reached: exports, read models and the files of 'edri sql --db'; build them again"
	case "quarantine":
		return "not reached: the folder quarantine of a node that has repaired damaged files; delete its contents"
	case "logs":
		return "not reached: the logs of the nodes and of your workers"
	case "shared":
		return "not reached: copies in streams, keys and runs with other names, and whatever is written later"
	case "names":
		return "not reached: the names of the owner, and of its streams, keys and runs"
	case "hidden":
		return fmt.Sprintf("not reached: %s that you may not read", plural.Count(int(u.Count), "stream"))
	case "queue":
		return fmt.Sprintf("not reached: queue %s has limits for %s; to erase a key, first set its limits to 0", u.Name, plural.Count(int(u.Count), "key"))
	}
	return "not reached: " + u.Kind + " " + u.Name
}
