package gateway

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

const (
	// minKey is the shortest key of an anonymous user. Others could guess a shorter one.
	minKey = 16
	maxKey = 255
)

// keyMark is the placeholder for a form's key. It is random, so users cannot forge it.
var keyMark = "key:" + rand.Text()

// takeKey takes the idempotency key from the request. Each site, route and user has keys of its own. nil:
// there is none, and a repeat of the request is another one.
func (x *exchange) takeKey(rt *sitedef.Route) (*client.Once, error) {
	key := x.r.Header.Get(headers.IdempotencyKey)
	if key == "" {
		key = x.fields.Text(headers.IdempotencyKey)
	}
	delete(x.fields, headers.IdempotencyKey)
	if key == "" || rt.Method == http.MethodGet {
		return nil, nil
	}
	if rt.Request != nil && rt.Request.IsUnrecorded() {
		return nil, eventdata.Invalid{{Pointer: eventdata.PointerTo(headers.IdempotencyKey), Detail: "cannot be used here: the request is " +
			"not recorded, so a retry would be handled again; leave out the key, which is {{key}} in a form, or record the request"}}
	}
	user := x.user.id()
	if len(key) > maxKey || user == "" && len(key) < minKey {
		return nil, eventdata.Invalid{{Pointer: eventdata.PointerTo(headers.IdempotencyKey), Detail: fmt.Sprintf("must have %d to %d characters", minKey, maxKey)}}
	}
	return &client.Once{Key: "gateway/" + hex.EncodeToString(digestOf(keyScope(x.site, rt), rt.Pattern(), user, key))}, nil
}

// keyScope keeps the keys of a site apart from those of other sites. It must be the same at every
// gateway, so the folder's name cannot serve. Sites without a name differ by their guards, which name
// the users, and by the events that their routes make.
func keyScope(s *sitedef.Site, rt *sitedef.Route) any {
	if s.Name != sitedef.Unnamed {
		return s.Name
	}
	scope := [3]string{rt.Sends().Name}
	if rt.Stream != nil {
		scope[1] = rt.Stream.Text
	}
	if s.Guard != nil {
		scope[2] = s.Guard.Name
	}
	return scope
}

func digestOf(parts ...any) []byte {
	digest := sha256.Sum256(eventdata.JSON(parts))
	return digest[:]
}
