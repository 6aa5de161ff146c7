package gateway

import (
	"crypto/rand"
	"net/http"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/base/nobucket"
)

// dataReader reads the data that a route names under with.
type dataReader struct{ *incoming }

func (in *incoming) data() dataReader { return dataReader{in} }

// readAll returns the data under with by its names, and the paging of the lists in it. given are the
// fields of the request.
func (d dataReader) readAll(of *sitedef.Route, given eventdata.Fields) (data map[string]any, lists map[string]paging, err error) {
	data, lists = make(map[string]any, len(of.With)+4), map[string]paging{}
	for _, r := range of.With {
		at, err := r.At.Fill(given.Part)
		switch {
		case err != nil:
		case r.Kind == "keys":
			data[r.Name], lists[r.Name], err = readList(d, of, r, given, d.keysAt(r.Bucket, at, decoderOf(of)))
		case r.Kind == "events":
			data[r.Name], lists[r.Name], err = readList(d, of, r, given, d.eventsOf(at, r.Pager != nil, decoderOf(of)))
		default:
			data[r.Name], err = d.read(of, r, at, given)
		}
		switch {
		case err == nil:
		case r.Optional && (isNotFound(err) || of.LacksCookies(r, err, given)):
			data[r.Name] = emptyValue(of, r)
		case event.CodeOf(err) == event.CodeNotFound || nobucket.Is(err):
			return nil, nil, event.Errorf(event.CodeNotFound, "there is no such %s", r.Name) // clients do not know the bucket
		default:
			return nil, nil, err
		}
	}
	return data, lists, nil
}

// isNotFound reports whether a key or run is missing, or a handler has responded with 404.
func isNotFound(err error) bool {
	return nobucket.Is(err) || problems.Of(err).Status == http.StatusNotFound
}

// emptyValue returns the value of an optional read that has found nothing.
func emptyValue(rt *sitedef.Route, r sitedef.Read) any {
	switch {
	case r.Kind == "keys":
		return []Entry{}
	case r.Kind == "events":
		return []Happened{}
	case rt.Page == nil:
		return nil
	}
	return map[string]any{} // {{if .order}} is false, and {{.order.total}} shows nothing
}

// read returns a key, a run or the response to a request.
func (d dataReader) read(of *sitedef.Route, r sitedef.Read, at string, given eventdata.Fields) (v any, err error) {
	switch decode := decoderOf(of); r.Kind {
	case "key":
		var entry client.KeyEntry
		entry, err = d.client.Bucket(r.Bucket).Get(d.context(), at, client.KeyReadOptions{})
		v = decode(entry.ContentType, entry.Value)
	case "run":
		var run client.Run
		run, err = d.client.Run(d.context(), client.RunID{ID: at}, client.Linearizable)
		v = ShownRun{run, decode(headers.ContentJSON, run.Result)}
	case "request":
		var answer event.Recorded
		answer, err = d.ask(r.Request, given, of.OwnNames())
		if err == nil {
			err = failureOf(answer)
		}
		v = decode(answer.DataContentType, answer.Data)
	}
	return v, err
}

// failureOf returns a response under with as a problem, if its status is an error.
func failureOf(answer event.Recorded) error {
	reply, err := replyOf(&answer)
	if reply.status < http.StatusBadRequest {
		return err
	}
	return problemWith(reply.status, answer)
}

// ShownRun is a run of a workflow as a page shows it.
type ShownRun struct {
	client.Run
	Result any
}

// ask makes a request that has no effect, with those of the page's fields that its type has.
func (d dataReader) ask(t *eventdata.Type, given eventdata.Fields, own []string) (event.Recorded, error) {
	known := eventdata.Fields{}
	for name, f := range given {
		if t.Takes(name) {
			known[name] = f
		}
	}
	data, err := known.DataOf(t, own, nil, true)
	if err != nil {
		return event.Recorded{}, err
	}
	return d.call(d.context(), t, "", d.event(rand.Text(), t, data))
}
