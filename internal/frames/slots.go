package frames

import (
	"errors"
	"fmt"
	"strings"
)

// A member without a free slot fails the attempt at a tunnel. The leader knows such a failure by its
// text, also from released programs. So these texts never change.
const (
	managerFullStart = "the manager serves "
	managerFullEnd   = " tunnels, which is its limit"
)

// ErrWorkersFull says that no worker process has a free slot.
var ErrWorkersFull = errors.New("the worker processes serve as many tunnels as their hello allows")

// ManagerFull returns the error of a manager whose slots are all taken.
func ManagerFull(slots int) error {
	return fmt.Errorf("%s%d%s", managerFullStart, slots, managerFullEnd)
}

// IsNoSlot reports whether the reason of a failed attempt is one of these errors.
func IsNoSlot(reason string) bool {
	return reason == ErrWorkersFull.Error() || strings.HasPrefix(reason, managerFullStart) && strings.HasSuffix(reason, managerFullEnd)
}
