// Package health exchanges health reports between the nodes, and raises alarms about them.
//
// # Pulses
//
// Every second, each node asks each other member for its pulse, a report of its clock and health (node_report.go). The
// node computes the following results from the pulses, and other code only loads them:
//
//   - The cluster's time, with which the leader stamps entries, is the median of
//     the voters' clocks (clocks.go).
//   - A majority of the voters, including the leader, must have their disk reserve free. Otherwise the leader refuses
//     commits that store data with no_space, before it proposes them (space.go). Everything else continues. If
//     only the leader lacks space, it transfers the leadership.
//   - The round-trip times to the members decide how many entries and read rounds are in flight, and how long
//     the node waits for answers (distances.go).
//   - The cluster's feature level rises when every member's binary supports a higher level, and no member holds it
//     (feature.go).
//   - The hashes of the state at every 10,000th entry (core/statehash.go) are compared:
//     a node that differs from a majority stops (state_hashes.go).
//   - The leader raises an alarm if a member answers heartbeats but its log makes no progress for 10 s. Raft sends
//     entries separately from heartbeats, and does not report stuck replication (replication.go).
//   - The node logs when a member goes away and returns. A member that stops gracefully announces that in a last pulse,
//     so that its absence causes no warning (presence.go).
//
// A fault that needs an operator raises an alarm (shared.Alarms). An alarm is logged once, and the status shows it
// for as long as the fault lasts.
//
// While too few nodes have their disk reserve, writes get no_space. That code differs from quota_exceeded, because
// programs must react differently. A quota is the user's limit, and fails the attempt. A full disk is temporary, so
// members and workers retry the commit of finished work without counting a failure, and keep its lease and its slot.
// With one code for both, events would become dead letters within seconds. Settlements without effects, naks, purges
// and changes to retention still work. Deleting a key fails, because it appends an event.
package health
