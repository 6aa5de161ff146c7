package forward

import (
	"bytes"
	"fmt"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/origin"
)

const responseMark = "/response-"

// ResponseID returns the id of a response at the asking side: GENERATION/POSITION/response-WORK. The numbers are
// those of the link's delivery, and keep the responses of two sites from conflicts. WORK is the same if a
// restored cluster makes the same request, and only it goes into effect ids.
func ResponseID(generation uint64, p event.Position, r *Request) string {
	work, _, ok := CallOf(r.Key)
	if !ok {
		e, content := &r.Event, r.Event.Fingerprint().Content
		at := e.Time.UTC().Format(time.RFC3339Nano)
		work = ids.Sum("forwarded request", origin.First(r.Origin), []byte(e.Source), []byte(e.ID), content[:], []byte(at), []byte(r.Stream))
	}
	return fmt.Sprintf("%d/%d%s%s", generation, p, responseMark, ids.Sum("response", event.Epoch{}, work[:]))
}

// WorkOf returns WORK of such an id, and nil for any other id.
func WorkOf(id []byte) []byte {
	_, work, _ := bytes.Cut(id, []byte(responseMark))
	if _, ok := ids.Parse(string(work)); !ok {
		return nil
	}
	return work
}
