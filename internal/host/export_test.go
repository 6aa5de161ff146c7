package host

// SetLimits sets the budgets, in bytes. Call it before the first connection.
func (h *Host) SetLimits(conn, host int64) { h.limits = limits{conn, host} }

// Kept returns what the connections kept at their last ticks.
func (h *Host) Kept() int64 { return h.bytes.Load() }
