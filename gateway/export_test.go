package gateway

import "time"

// RecheckEvery sets how often the guard is asked about the client of a session. Call it before serving.
func (h *Handler) RecheckEvery(d time.Duration) { h.recheckInterval = d }
