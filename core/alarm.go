package core

// PrivateAlarm is an alarm that quotes users' data, such as a run's id, a key, an address or an error.
// The right to read the cluster's status is not enough to see that data.
type PrivateAlarm struct {
	// Text is for the log, and for callers who may read the object Name of the kind Object.
	Text   string
	Object Object
	Name   string
	// Public is for all other callers. It may have the object's name, and counts.
	Public string
}

// Raise raises the alarm at a node. If the node has no PrivateAlarm method, as in tests, it gets only Text.
func (a PrivateAlarm) Raise(node interface{ Alarm(subject, what string) }, subject string) {
	if n, ok := node.(interface{ PrivateAlarm(string, PrivateAlarm) }); ok {
		n.PrivateAlarm(subject, a)
		return
	}
	node.Alarm(subject, a.Text)
}
