package auth

// Auditing is the part of a procedure's row that says whether a call is audited. Each row sets exactly one field.
type Auditing struct {
	EventType string // of the event that a typical call leaves in the audit stream
	Exemption Exemption
}

// Exemption says why a procedure leaves no audit event of its own.
type Exemption string

const (
	OnlyReads    Exemption = "it changes nothing"
	DailyWork    Exemption = "it is the daily work of programs, not administration"
	PerOperation Exemption = "each operation of the commit is audited like its own procedure"
	InRunHistory Exemption = "the run's history names the caller"
	InOwnStream  Exemption = "an event in the stream of the bucket, or of the event types, names the caller"
)

// Audited says that a call leaves an event in the audit stream.
func (n Need) Audited(eventType string) Need {
	n.Audit.EventType = eventType
	return n
}

// Unaudited says why a call leaves no event in the audit stream.
func (n Need) Unaudited(why Exemption) Need {
	n.Audit.Exemption = why
	return n
}
