package server

import (
	"errors"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/server/config"
)

// exitUsage is the exit code for mistakes that the operator must correct.
const exitUsage = 2

// ExitCode returns the exit code of the process after an error of Load, New or Run.
func ExitCode(err error) int {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, config.ErrConfig):
		return exitUsage
	}
	return consensus.StartExitCode(err)
}
