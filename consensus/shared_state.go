package consensus

import (
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/core"
)

// current is the state in force: another one after a snapshot was installed.
type current struct {
	atomic.Pointer[core.State]
	replacing sync.RWMutex // held while a view is taken, and while the state is replaced
}

// View pins the state and the journal as of one moment.
func (c *current) View() *core.View {
	c.replacing.RLock()
	defer c.replacing.RUnlock()
	return c.Load().View()
}

// replace puts another state in force. Views of the old one go on.
func (c *current) replace(state *core.State) {
	c.replacing.Lock()
	defer c.replacing.Unlock()
	c.Store(state)
}
