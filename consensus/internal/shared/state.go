package shared

import (
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/core"
)

// CurrentState points to the state in use. Installing a snapshot replaces that state.
type CurrentState struct {
	atomic.Pointer[core.State]
	Replacing sync.RWMutex // held while a view is taken, and while the state is replaced
}

// View returns a consistent, read-only view of the state and the journal. The caller must close the view.
func (c *CurrentState) View() *core.View {
	c.Replacing.RLock()
	defer c.Replacing.RUnlock()
	return c.Load().View()
}

// Replace switches to another state. Open views of the old state keep working.
func (c *CurrentState) Replace(state *core.State) {
	c.Replacing.Lock()
	defer c.Replacing.Unlock()
	c.Store(state)
}
