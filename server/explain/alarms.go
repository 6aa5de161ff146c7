package explain

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
)

// Alarm is something that needs a person.
type Alarm struct {
	Text string
	// Kind is subscription, workflow, failure (of runs), link, schedule or node. Name is the name of that thing; it is
	// empty if the alarm is about a node, or about many things.
	Kind, Name string
	// Advice says what to do, unless Text does. Command shows more; it may be empty.
	Advice, Command string
	// Warning is true if no node has raised it, as for dead letters.
	Warning bool
}

const (
	adviceToGrant  = "Add the permission to the role. Start the program again if it has exited."
	adviceOnLoss   = "Check whether these events still need work, then dismiss the loss."
	adviceToRetry  = "Fix the cause, then retry the runs."
	adviceToRepair = "Fix the cause, then retry the runs. Dismiss failed runs that need no retry."
)

// lacksPermission is a part of every alarm about a missing permission.
const lacksPermission = " blocked by a missing permission: "

// alarmKinds sorts alarms by their texts, which nodes of every release send. The first match counts.
// The group of a pattern is the name, and follows the command.
var alarmKinds = []struct {
	pattern               *regexp.Regexp
	kind, advice, command string
}{
	{regexp.MustCompile(`^subscription (".*?") (?:is|may be)` + lacksPermission), "subscription", adviceToGrant, "edri subscriptions show"},
	{regexp.MustCompile(`^workflow (.+?) (?:is|may be)` + lacksPermission), "workflow", adviceToGrant, "edri workflow versions"},
	{regexp.MustCompile(`^schedule (.+?) is` + lacksPermission), "schedule", "Give its runs another id, or update it as a principal with the permission.", "edri schedule show"},
	{regexp.MustCompile(`^subscription (".*?") has been stuck .*; its target [^"]*$`), "subscription", "Check its target.", "edri subscriptions show"},
	{regexp.MustCompile(`^subscription (".*?") has been stuck .*it has no members`), "subscription", "Start the program that consumes it.", "edri subscriptions show"},
	{regexp.MustCompile(`^subscription (".*?") has been stuck `), "subscription", "Look at its oldest pending event. Fix the handler, or skip the event.", "edri subscriptions show"},
	{regexp.MustCompile(`^subscription (".*?") has no free slot `), "subscription", "", "edri subscriptions show"},
	{regexp.MustCompile(`^subscription (".*?") skips `), "subscription", "Check whether another handler has taken these events.", "edri subscriptions show"},
	{regexp.MustCompile(`^subscription (".*?") has lost `), "subscription", adviceOnLoss, "edri losses show subscription"},
	{regexp.MustCompile(`^link (\S+) has lost `), "link", adviceOnLoss, "edri losses show link"},
	{regexp.MustCompile(`^further subscriptions or links have lost `), "subscription", adviceOnLoss, "edri losses show"},
	{regexp.MustCompile(`^subscription (".*?") holds back `), "subscription", "", "edri subscriptions dead"},
	{regexp.MustCompile(`^subscription (".*?"): `), "subscription", "Check its target.", "edri subscriptions show"},
	{regexp.MustCompile(`^\S+ more subscriptions? `), "subscription", "", "edri subscriptions ls"},
	{regexp.MustCompile(`^workflow (.+?): [\d,]+ runs? (?:has|have|is|are) `), "failure", adviceToRepair, "edri workflow failures"},
	{regexp.MustCompile(`^workflows `), "failure", adviceToRepair, "edri workflow failures"},
	{regexp.MustCompile(`^workflow (.+?), version \d+: `), "workflow", "", "edri workflow versions"},
	{regexp.MustCompile(`^workflow (.+?): `), "workflow", adviceToRetry, ""},
	{regexp.MustCompile(`^\S+ more workflows? `), "workflow", "", "edri workflow ls --failing"},
	{regexp.MustCompile(`^queue (.+?): \S+ runs? `), "queue", "Raise its limits, or look at the runs that hold its permits.", "edri queues show"},
	{regexp.MustCompile(`^link (.+?) is `), "link", "", "edri links show"},
	{regexp.MustCompile(`^schedule (.+?) does not fire `), "schedule", "", "edri schedule show"},
	{regexp.MustCompile(`for a canceled run to end; the first schedule is (.+?), its run `), "schedule", "", "edri schedule show"},
	{regexp.MustCompile(`^an abandoned step of workflow (.+?) has `), "workflow", "Undo the work of that step if the run has not.", ""},
	{regexp.MustCompile(`^the clock of `), "node", "Synchronize the clocks of the machines.", ""},
	{regexp.MustCompile(` MiB free, `), "node", "Free some space, enlarge the disk, or set retention.", "edri retention show"},
	{regexp.MustCompile(`but its log has been stuck `), "node", "Look at the disk and the log of that node.", ""},
}

// Alarms returns the alarms of the nodes, each once.
func Alarms(nodes []Node) []Alarm {
	list := EpochAlarms(nodes)
	for _, n := range nodes {
		for _, text := range n.Status.Alarms {
			if !slices.ContainsFunc(list, func(a Alarm) bool { return a.Text == text }) {
				list = append(list, alarmOf(text))
			}
		}
	}
	return list
}

// MissingPermissions returns the texts of the alarms about permissions that block a workflow, subscription or schedule.
func MissingPermissions(alarms []Alarm, kind, name string) (texts []string) {
	for _, a := range alarms {
		if a.Kind == kind && a.Name == name && strings.Contains(a.Text, lacksPermission) {
			texts = append(texts, a.Text)
		}
	}
	return texts
}

func alarmOf(text string) Alarm {
	for _, k := range alarmKinds {
		found := k.pattern.FindStringSubmatch(text)
		if found == nil {
			continue
		}
		a := Alarm{Text: text, Kind: k.kind, Advice: k.advice, Command: k.command}
		if len(found) == 1 {
			return a
		}
		a.Name = found[1]
		if k.kind == "subscription" {
			a.Name, _ = strconv.Unquote(a.Name) // else the alarm names no subscription
		}
		if k.command == "" {
			a.Command = "edri workflow ls --filter " + ShellWord("failing = true and type = "+FilterText(a.Name))
		} else {
			a.Command = shell.Edri(strings.TrimPrefix(k.command, "edri "), a.Name).String()
		}
		return a
	}
	return Alarm{Text: text, Kind: "node"}
}

var severalWorkflows = regexp.MustCompile(`^workflows (.+?)(?: and [\d,]+ others?)?: `)

// Names returns the names of the things that the alarm is about. It is Name alone, unless several workflows fail for one cause.
func (a Alarm) Names() []string {
	if found := severalWorkflows.FindStringSubmatch(a.Text); found != nil {
		return strings.Split(found[1], ", ")
	}
	return []string{a.Name}
}

// DeadLetterAlarm returns the warning of a subscription that has dead letters.
func DeadLetterAlarm(s client.SubscriptionInfo) (Alarm, bool) {
	return Alarm{
		Text: fmt.Sprintf("subscription %q has %s", s.Name, plural.Count(s.Dead, "dead letter")),
		Kind: "subscription", Name: s.Name, Warning: true,
		Advice: "Fix the cause and redrive them, or dismiss them.", Command: shell.Edri("subscriptions dead", s.Name).String(),
	}, s.Dead > 0
}

// Health says in a sentence or two whether the cluster works, and how many things need a person.
func Health(nodes []Node, concerns int) string {
	var answered, ready int
	var paused bool
	for _, n := range nodes {
		if n.Err == nil {
			answered++
		}
		if n.Status.Ready {
			ready++
		}
		paused = paused || n.Status.Paused
	}
	switch {
	case answered == 0:
		return "No node answers."
	case ready == 0:
		return "The cluster takes no writes: no node that answers has a leader and has caught up."
	}
	parts := []string{"The cluster takes writes."}
	if lacksSpace(nodes) {
		parts[0] = "The cluster takes no new events: its disks are full."
	}
	if paused {
		parts = append(parts, "It is paused after a restore.")
	}
	if silent := len(nodes) - answered; silent > 0 {
		parts = append(parts, plural.Count(silent, "node does", "nodes do")+" not answer.")
	}
	if behind := answered - ready; behind > 0 {
		parts = append(parts, plural.Count(behind, "node is", "nodes are")+" not ready.")
	}
	if concerns > 0 {
		parts = append(parts, plural.Count(concerns, "thing needs", "things need")+" you.")
	}
	return parts[0] + " " + cmp.Or(strings.Join(parts[1:], " "), "All is well.")
}

// lacksSpace reports whether the leader, or so many voters that no majority is left, have used their reserve.
func lacksSpace(nodes []Node) bool {
	s, _ := Members(nodes)
	voters, low := 0, 0
	for _, m := range s.Members {
		if !m.Voter {
			continue
		}
		voters++
		if m.Pulse.DiskFree < m.Pulse.DiskReserve {
			low++
			if m.Leader {
				return true
			}
		}
	}
	return low > 0 && voters-low <= voters/2
}
