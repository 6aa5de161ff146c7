package console

import (
	"net/http"
	"sync"
)

// maxClicks is how many answers are kept. The oldest is forgotten first.
const maxClicks = 64

// click identifies one use of a button or a dialog.
type click struct{ principal, action, id string }

// clicks remembers the answers to the latest actions, so that a repeat acts only once.
type clicks struct {
	mu      sync.Mutex
	answers map[click]func() answer
	order   [maxClicks]click
	next    int // in order
}

// once calls act, unless the click is known. A repeat waits for the first answer and gets it too.
// A failure is forgotten, so the user can correct the input and send the dialog again.
func (c *clicks) once(id click, act func() answer) answer {
	c.mu.Lock()
	first, known := c.answers[id]
	if !known {
		if c.answers == nil {
			c.answers = map[click]func() answer{}
		}
		first = sync.OnceValue(act)
		delete(c.answers, c.order[c.next])
		c.answers[id], c.order[c.next], c.next = first, id, (c.next+1)%maxClicks
	}
	c.mu.Unlock()
	a := first()
	if !known && a.status != http.StatusOK {
		c.mu.Lock()
		delete(c.answers, id)
		c.mu.Unlock()
	}
	return a
}
