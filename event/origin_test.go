package event

import (
	"strings"
	"testing"
)

func TestAProducersOriginAndRouteAreOrdinaryExtensions(t *testing.T) {
	t.Parallel()
	cluster := Epoch{1}.String()
	for origin, kept := range map[string]bool{"berlin": true, "berlin:7": true, cluster: true, cluster + ":7": false} {
		e, err := DecodeJSON([]byte(`{"specversion":"1.0","id":"1","source":"/s","type":"t","edriroute":"north","edriorigin":"` + origin + `"}`))
		if err != nil || (len(e.Extensions) == 2) != kept || (e.Extensions == nil) == kept {
			t.Errorf("%s is read as %v, %v", origin, e.Extensions, err)
		}
		r := Recorded{Event: e}
		r.Extensions = map[string]Value{AttrOrigin: String(origin), AttrRoute: String("north")}
		if text := string(r.AppendJSON(nil)); strings.Contains(text, origin) != kept || strings.Contains(text, "north") != kept {
			t.Errorf("%s is shown as %s", origin, text)
		}
		r.Origin, r.Route = Epoch{2}.String()+":1", []string{Epoch{2}.String()}
		if text := string(r.AppendJSON(nil)); strings.Count(text, AttrOrigin) != 1 || strings.Contains(text, "north") {
			t.Errorf("the copy of %s is shown as %s", origin, text)
		}
	}
	for _, name := range []string{AttrOrigin, AttrRoute} {
		f := Filter{Exact: map[string]string{name: "north"}}
		if err := f.CheckAttributes(); err != nil {
			t.Error(err)
		}
		// Apply compares fingerprints, so old entries depend on them.
		e := Event{ID: "1", Source: "/s", Type: "t"}
		without := e.Fingerprint()
		e.Extensions = map[string]Value{name: String("north")}
		if e.Fingerprint() == without {
			t.Errorf("the fingerprint leaves %s out", name)
		}
	}
}
