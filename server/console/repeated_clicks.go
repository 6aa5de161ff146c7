package console

import (
	"crypto/sha256"
	"net/http"
	"net/url"
	"sync"
	"uuid"
)

// keyOf returns the idempotency key of an action, as a UUID. The arguments include the id of the click or the dialog.
// So the same input in one dialog has the same key, and corrected input has another.
func keyOf(action string, a url.Values) string {
	hash := sha256.Sum256([]byte(action + "?" + a.Encode()))
	id := uuid.UUID(hash[:16])
	id[6] = id[6]&0x0f | 0x80 // version 8, which has no prescribed content
	id[8] = id[8]&0x3f | 0x80
	return id.String()
}

// maxClicks is how many answers are kept. The oldest is forgotten first.
const maxClicks = 64

// click identifies one use of a button or a dialog, with its input.
type click struct{ principal, key string }

// clicks remembers the answers to the latest actions, so that a repeat acts only once.
type clicks struct {
	mu      sync.Mutex
	answers map[click]func() answer
	order   [maxClicks]click
	next    int // in order
}

// once calls act, unless the click is known. A repeat waits for the first answer and gets it too.
// A failure is forgotten, so the user can send the dialog again.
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
