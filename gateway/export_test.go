package gateway

import "time"

// RecheckEvery sets how often the guard is asked about the client of a session. Call it while there is none.
func (h *Handler) RecheckEvery(d time.Duration) { h.recheckInterval = d }

// SpoolUsed returns the bytes of uploads that the gateway holds.
func (h *Handler) SpoolUsed() int64 { return h.spool.Used() }

// AwaitRoomFor sets how long a full spool waits for room. Call it while there are no files.
func (h *Handler) AwaitRoomFor(d time.Duration) { h.spool.Patience = d }

// KeepUnreadFor sets how long the spool keeps files that no handler reads. Call it while there are none.
func (h *Handler) KeepUnreadFor(d time.Duration) { h.unreadTime = d }
