package consensus

import (
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/core"
)

// current points to the state in use. Installing a snapshot replaces that state.
type current struct {
	atomic.Pointer[core.State]
	replacing sync.RWMutex // held while a view is taken, and while the state is replaced
}

// View returns a consistent, read-only view of the state and the journal. The caller must close the view.
func (c *current) View() *core.View {
	c.replacing.RLock()
	defer c.replacing.RUnlock()
	return c.Load().View()
}

// replace switches to another state. Open views of the old state keep working.
func (c *current) replace(state *core.State) {
	c.replacing.Lock()
	defer c.replacing.Unlock()
	c.Store(state)
}
