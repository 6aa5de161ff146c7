package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// writeMembers writes the cluster's members and the changes of them that are under way.
func writeMembers(a *app.App, answers []explain.Node) error {
	s, found := explain.Members(answers)
	if !found {
		return nil
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintln(table, "\nMEMBER\tVOTES\tLAG\tANSWERED\tRAFT\tROUND TRIPS")
	for _, m := range s.Members {
		votes := "yes"
		if !m.Voter {
			votes = "not yet"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", explain.Printable(m.ServerID), votes, explain.Lag(s, m), answeredText(s, m),
			explain.Printable(m.RaftAddress), roundTripsText(s, m))
	}
	if err := output.WrapWrite(table.Flush()); err != nil {
		return err
	}
	if s.Change != nil {
		if _, err := fmt.Fprintf(a.Stdout, "\nIn progress: %s\n", explain.Printable(s.Change.Text)); err != nil {
			return output.WrapWrite(err)
		}
	}
	if s.Paused {
		if _, err := fmt.Fprintln(a.Stdout, "\nPaused: schedules, delayed events, subscriptions and workflows wait for 'edri cluster resume'."); err != nil {
			return output.WrapWrite(err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Replacements)) {
		if _, err := fmt.Fprintf(a.Stdout, "\nTo come: %s, in the place of %s\n", explain.Printable(name), explain.Printable(s.Replacements[name])); err != nil {
			return output.WrapWrite(err)
		}
	}
	return nil
}

// roundTripsText lists the round-trip times from a member to the others.
func roundTripsText(s client.Status, m client.Member) string {
	var trips []string
	for _, trip := range s.RoundTrips {
		if trip.From == m.ServerID {
			name := trip.To[:max(0, strings.LastIndexByte(trip.To, '.'))]
			trips = append(trips, fmt.Sprintf("%.1fms to %s", trip.Time.Seconds()*1000, explain.Printable(cmp.Or(name, trip.To))))
		}
	}
	return cmp.Or(strings.Join(trips, ", "), "-")
}

// answeredText says when a member last answered the leader. Member.Silent covers only the times in which that node has
// led, but followers get each other's health reports too.
func answeredText(s client.Status, m client.Member) string {
	silent := m.Silent
	if m.Pulse.Known && (silent < 0 || m.Pulse.Age < silent) {
		silent = m.Pulse.Age
	}
	switch {
	case m.Leader && s.Role == "leader":
		return "leads"
	case s.Role != "leader":
		return "-"
	case silent < 0:
		return "unknown" // not since the leader's process started
	case silent < time.Second:
		return "now"
	}
	return event.FormatDays(silent.Round(time.Second)) + " ago"
}
