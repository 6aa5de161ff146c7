package backup

import (
	"fmt"
	"strings"

	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/explain"
)

const (
	restoreGoesOn = `
Schedules, delayed events, workflows and subscriptions other than pushes go on as soon as the node
runs, also if the original still does. To look at a copy beside it, restore with --paused.
`
	restoreValidAgain = `
Valid again, if they changed after the backup. Make these changes again:
  deleted tokens, removed roles and bindings, revoked certificates
  people whom you locked out
  old passwords, ended logins and deleted accounts of sites
  purged and erased events, deleted keys, canceled runs and delayed events
`
	restoreMayRepeat = `
May repeat, if they were done after the backup:
  deliveries, pushes, requests, fires of schedules, delayed events and steps, even at-most-once steps
`
	restoreKeepsIDs = `  Calls and deliveries that the backup has recorded keep their effect ids.
  Work that the restore has lost may be repeated under another id.
  Within a run, a new call with the name and input of a lost call gets that call's id.
  Lost cancels and refunds are forgotten.
  So compare edri with your bank and other systems. docs/incidents/restore.md shows how to list the lost work.
`
	restoreChangesIDs = `  This is a new site, so its work gets other effect ids than the original's.
`
	restoreReadsArchive = `
The new cluster has no continuous backup yet. If it replaces the original, run 'edri archive resume'.
`
	restoreClients = `
Programs may hold positions and revisions that now mean other events:
  Rebuild read models, and run the imports since the backup again.
  Import exported events with --keep-times, so that their effect ids stay.
`
)

// restoreNotes says what a person must know and do after a restore.
func restoreNotes(info backups.RestoreInfo) string {
	var b strings.Builder
	if !info.Paused {
		b.WriteString(restoreGoesOn)
	}
	if info.Paused || info.Waiting != nil {
		b.WriteString("\nWaits for you, and 'edri cluster status' says so until you decide:\n")
	}
	if info.Paused {
		b.WriteString("  Paused: schedules, delayed events, subscriptions and workflows wait for 'edri cluster resume'.\n")
	}
	if w := info.Waiting; w != nil {
		for _, name := range w.Pushes {
			fmt.Fprintf(&b, "  push %s: %s\n", explain.Printable(name), shell.Edri("subscriptions resume", name))
		}
		for _, name := range w.Links {
			fmt.Fprintf(&b, "  link %s: %s\n", name, shell.Edri("links resume", name))
		}
	}
	ids := restoreKeepsIDs
	if info.NewSite {
		ids = restoreChangesIDs
	}
	b.WriteString(restoreValidAgain + restoreMayRepeat + ids + restoreClients)
	if info.Archive != nil {
		b.WriteString(restoreReadsArchive)
		for _, warning := range info.Archive.Warnings {
			fmt.Fprintf(&b, "\nWarning: %s.\n", warning)
		}
	}
	return b.String()
}
