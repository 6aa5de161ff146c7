package checking

import (
	"context"
	"os"
)

// ReplayEnv names the environment variable that has a worker in Go replay at each turn.
// `edri workflow conform` sets it.
const ReplayEnv = "EDRI_WORKFLOW_REPLAY"

type replayKey struct{}

// ReplayEachTurn returns a context with which a runner drops the code of a run whenever it waits.
// Each input then follows a replay, so code that is not deterministic shows at once.
func ReplayEachTurn(ctx context.Context) context.Context {
	return context.WithValue(ctx, replayKey{}, true)
}

// ReplaysEachTurn reports whether ctx or the environment asks for that.
func ReplaysEachTurn(ctx context.Context) bool {
	return ctx.Value(replayKey{}) != nil || os.Getenv(ReplayEnv) != ""
}
