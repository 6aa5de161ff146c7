package core

// PrivateAlarm is an alarm that quotes users' data, such as a run's id, a key, an address or an error.
// The right to read the cluster's status is not enough to see that data.
type PrivateAlarm struct {
	// Text is the full message. It is shown to callers who may read the object that the fields Object and Name identify.
	Text   string
	Object Object
	Name   string
	// Public is the message for callers who may not see Text. It may contain the object's name and counts.
	// Callers who neither operate the cluster nor have any right on the object get no message.
	Public string
	// Logged replaces Text in the node's log. Set it if Text quotes users' data, because no erasure reaches a log.
	Logged string
}

// AlarmAbout returns an alarm that names an object, and quotes no other data.
func AlarmAbout(object Object, name, text string) PrivateAlarm {
	return PrivateAlarm{Text: text, Public: text, Object: object, Name: name}
}

// Raise raises the alarm at a node. If the node has no PrivateAlarm method, as in tests, it gets only Text.
func (a PrivateAlarm) Raise(node interface{ Alarm(subject, what string) }, subject string) {
	if n, ok := node.(interface{ PrivateAlarm(string, PrivateAlarm) }); ok {
		n.PrivateAlarm(subject, a)
		return
	}
	node.Alarm(subject, a.Text)
}
