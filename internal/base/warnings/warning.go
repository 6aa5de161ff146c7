package warnings

// Warning is an entry of the catalogue.
type Warning struct {
	Code string
}

// Label appends the warning's code to a message.
func (w Warning) Label(message string) string { return message + " [" + w.Code + "]" }

// Finding is a warning that has been found, and that the caller reports.
type Finding struct {
	Warning Warning
	Message string
}
