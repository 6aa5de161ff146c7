package gateway

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/warnings"
)

const (
	// keyField is the field of a form, and the header, that has an idempotency key.
	keyField = "Idempotency-Key"
	// replayed is the header that marks the answer to a retry.
	replayed = "Idempotency-Replayed"
	// ignored is the header that marks the answer to a form whose key had no effect.
	ignored = "Idempotency-Ignored"
	// minKey is the shortest key of an anonymous user. Others could guess a shorter one.
	minKey = 16
	maxKey = 255
)

// keyMark is the placeholder for a form's key. It is random, so users cannot forge it.
var keyMark = "key:" + rand.Text()

// takeKey takes the idempotency key from the request. Each site, route and user has keys of its own. nil:
// there is none, and a repeat of the request is another one.
func (x *exchange) takeKey(rt *route) (*client.Once, error) {
	key := x.r.Header.Get(keyField)
	if key == "" {
		key = x.fields.text(keyField)
	}
	delete(x.fields, keyField)
	if key == "" || rt.method == http.MethodGet {
		return nil, nil
	}
	if rt.request != nil && rt.request.isUnrecorded() {
		return nil, x.refuseKey(rt)
	}
	user := x.user.id()
	if len(key) > maxKey || user == "" && len(key) < minKey {
		return nil, invalid{{pointerTo(keyField), fmt.Sprintf("must have %d to %d characters", minKey, maxKey)}}
	}
	return &client.Once{Key: "gateway/" + hex.EncodeToString(digestOf(x.site.keyScope(rt), rt.pattern(), user, key))}, nil
}

// refuseKey deals with the key of an unrecorded request, of which the cluster remembers nothing. A program
// that sends the header relies on it, and gets an error. A form's key comes from the page, and its user
// could not remove it. So the form is accepted, and the site's author is warned.
func (x *exchange) refuseKey(rt *route) error {
	if x.r.Header.Get(keyField) != "" {
		return invalid{{pointerTo(keyField), "cannot be used here: the request is not recorded, so a retry would be handled again"}}
	}
	x.w.Header().Set(ignored, "true")
	x.reporter.Once(rt.pattern()).Warn(warnings.UnusedFormKey, "a form has an idempotency key, which an unrecorded request cannot use: remove {{key}}, or record the request", "route", rt.pattern())
	return nil
}

// keyScope keeps the keys of a site apart from those of other sites. It must be the same at every
// gateway, so the folder's name cannot serve. Sites without a name differ by their guards, which name
// the users, and by the events that their routes make.
func (s *definition) keyScope(rt *route) any {
	if s.name != unnamed {
		return s.name
	}
	scope := [3]string{rt.sends().name}
	if rt.stream != nil {
		scope[1] = rt.stream.text
	}
	if s.guard != nil {
		scope[2] = s.guard.name
	}
	return scope
}

func digestOf(parts ...any) []byte {
	digest := sha256.Sum256(encoded(parts))
	return digest[:]
}
