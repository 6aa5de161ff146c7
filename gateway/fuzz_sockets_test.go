package gateway

import (
	"encoding/json"
	"net/http"
	"testing"
	"unicode/utf8"

	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

// Whatever a client sends on a socket, it gets a route or a status of 4xx, and its id can be sent back.
func FuzzSocketMessage(f *testing.F) {
	f.Add(`{"id":1,"type":"order.place","key":"k","data":{"a":[1]}}`)
	f.Add(`{"id":{"a":"<"},"type":7}`)
	f.Add(`{"id":1,"type":"order.place"}}`)
	f.Add(`null`)
	rt := &sitedef.Route{Socket: map[string]*sitedef.Route{"order.place": {}}}
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) {
			return // package ws refuses it
		}
		m, to, err := parseMessage(rt, []byte(text))
		if err == nil && (to == nil || !json.Valid([]byte(text))) || err != nil && problems.Of(err).Status >= http.StatusInternalServerError {
			t.Fatalf("got route %v, error %v", to, err)
		}
		if answer := eventdata.JSON(socketAnswer{ID: m.ID}); !json.Valid(answer) {
			t.Fatalf("the id %s gives the answer %q", m.ID, answer)
		}
	})
}
