package host

// SetLimits sets the budgets, in bytes. Call it before the first connection.
func (h *Host) SetLimits(conn, host int64) { h.limits = limits{conn, host} }

// Decode returns why a line is refused. decoded is false for a line that the members decode.
func Decode(line []byte) (decoded bool, err error) {
	m, err := decode(line)
	if err == nil && m.Hello != nil {
		err = m.Hello.check()
	}
	return !m.forMembers, err
}
