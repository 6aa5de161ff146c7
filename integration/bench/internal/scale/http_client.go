package scale

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/internal/base/sample"
)

// object is a message in JSON.
type object map[string]any

func (o object) list(name string) []any {
	items, _ := o[name].([]any) // an empty list is left out
	return items
}

func objectOf(value any) object {
	o, _ := value.(map[string]any)
	return o
}

// plain sends requests in HTTP/1.1, as curl does. Like curl, it does not ask for compression.
var plain = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: underWay, DisableCompression: true}}

// send returns the body of a successful response.
func (j Job) send(ctx context.Context, method, path, mediaType string, body io.Reader) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, j.URL+path, body)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", mediaType)
	response, err := plain.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode/100 != 2 {
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body) // only to explain the error
		return nil, fmt.Errorf("%s: %s: %.500s", path, response.Status, text)
	}
	return response.Body, nil
}

func textOf(body io.ReadCloser, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(body)
}

func (j Job) post(ctx context.Context, path, mediaType string, request object) (response object, err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	text, err := textOf(j.send(ctx, http.MethodPost, path, mediaType, bytes.NewReader(body)))
	if err != nil {
		return nil, err
	}
	return response, json.Unmarshal(text, &response)
}

func (j Job) rpc(ctx context.Context, procedure string, request object) (object, error) {
	return j.post(ctx, "/edri.v1."+procedure, "application/json", request)
}

// rpcForEach makes a call for each item.
func (j Job) rpcForEach(ctx context.Context, procedure string, request func(item string) object) (int, error) {
	return each(j.N, underWay, func(i int) error { return errorOf(j.rpc(ctx, procedure, request(j.item(i)))) })
}

// Page returns a page of the console.
func (j Job) Page(ctx context.Context, page string) ([]byte, error) {
	return textOf(j.send(ctx, http.MethodGet, "/console/"+page, "", nil))
}

// pages returns the call for a listing that continues after the name of its last item.
func pages(procedure, list, name string) Call {
	return func(j Job, ctx context.Context) (n int, err error) {
		request := object{"prefix": j.Name}
		if list == "keys" {
			request["bucket"] = "default"
		}
		for {
			page, err := j.rpc(ctx, procedure, request)
			items := page.list(list)
			n += len(items)
			if err != nil || page["more"] != true {
				return n, err
			}
			request["after"] = objectOf(items[len(items)-1])[name]
		}
	}
}

// cursorPages counts a listing whose responses have a cursor in the member next, for the request's member after.
func (j Job) cursorPages(ctx context.Context, procedure, list, next, after string) (n int, err error) {
	for request := (object{}); ; {
		page, err := j.rpc(ctx, procedure, request)
		n += len(page.list(list))
		if err != nil || page[next] == nil {
			return n, err
		}
		request[after] = page[next]
	}
}

// Lines counts the lines that are written to it, and keeps the beginning of the text.
type Lines struct {
	Count int
	Head  strings.Builder
}

// Write implements io.Writer.
func (l *Lines) Write(text []byte) (int, error) {
	l.Count += bytes.Count(text, []byte{'\n'})
	l.Head.Write(text[:min(len(text), 4096-l.Head.Len())])
	return len(text), nil
}

func (j Job) httpReadEvents(ctx context.Context) (int, error) {
	return j.linesOf(ctx, "/v1/events?stream_prefix="+j.Name+"/")
}

func (j Job) httpSearch(ctx context.Context) (int, error) {
	return j.linesOf(ctx, "/v1/events?where="+rare)
}

func (j Job) linesOf(ctx context.Context, path string) (int, error) {
	body, err := j.send(ctx, http.MethodGet, path, "", nil)
	if err != nil {
		return 0, err
	}
	defer body.Close()
	var lines Lines
	_, err = io.Copy(&lines, body)
	return lines.Count, err
}

func (j Job) httpAppend(ctx context.Context) (int, error) {
	return each(j.N, underWay, func(i int) error {
		e := object{"specversion": "1.0", "id": j.item(i), "source": "/bench", "type": "bench.order", "data": json.RawMessage(sample.Order(itemBytes))}
		return errorOf(j.post(ctx, "/v1/events?stream="+j.item(i), "application/cloudevents+json", e))
	})
}

func (j Job) httpWatch(ctx context.Context) (n int, err error) {
	request := fmt.Appendf(nil, `{"bucket":"default","prefix":%q,"from":1}`, j.Name)
	request = append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(request))), request...)
	body, err := j.send(ctx, http.MethodPost, "/edri.v1.Keys/Watch", "application/connect+json", bytes.NewReader(request))
	if err != nil {
		return 0, err
	}
	defer body.Close()
	for n < j.N {
		var envelope [5]byte
		if _, err := io.ReadFull(body, envelope[:]); err != nil {
			return n, err
		}
		text := make([]byte, binary.BigEndian.Uint32(envelope[1:]))
		if _, err := io.ReadFull(body, text); err != nil {
			return n, err
		}
		var message object
		if err := json.Unmarshal(text, &message); err != nil {
			return n, err
		}
		n += len(message.list("changes"))
	}
	return n, nil
}

func (j Job) httpPut(ctx context.Context) (int, error) {
	return j.rpcForEach(ctx, "Keys/Put", func(item string) object {
		return object{"bucket": "default", "key": item, "value": sample.Order(itemBytes)}
	})
}

func (j Job) httpListTypes(ctx context.Context) (int, error) {
	listing, err := j.rpc(ctx, "Types/List", object{})
	return len(listing.list("types")), err
}

func (j Job) httpLock(ctx context.Context) (int, error) {
	return each(j.N, underWay, func(i int) error {
		held, err := j.rpc(ctx, "Keys/Put", object{"bucket": "default", "key": j.item(i), "value": []byte("holder"), "revision": 0, "ttl": 30 * time.Second})
		if err != nil {
			return err
		}
		return errorOf(j.rpc(ctx, "Keys/Delete", object{"bucket": "default", "key": j.item(i), "revision": held["revision"]}))
	})
}

func (j Job) httpConsume(ctx context.Context) (n int, err error) {
	for n < j.N {
		fetched, err := j.rpc(ctx, "Subscriptions/Fetch", object{"subscription": j.Name, "limit": underWay, "wait": 10 * time.Second})
		if err != nil {
			return n, err
		}
		var ops []object
		for _, item := range fetched.list("deliveries") {
			d := objectOf(item)
			ops = append(ops, object{"settle": object{"subscription": j.Name, "position": objectOf(d["event"])["position"], "token": d["token"]}})
		}
		if _, err := j.rpc(ctx, "Events/Commit", object{"ops": ops}); err != nil {
			return n, err
		}
		n += len(ops)
	}
	return n, nil
}

func eventObject(id, typ string) object {
	return object{"specVersion": "1.0", "id": id, "source": "/bench", "type": typ, "textData": string(sample.Order(itemBytes))}
}

func (j Job) httpCall(ctx context.Context) (int, error) {
	return j.rpcForEach(ctx, "Requests/Call", func(item string) object {
		return object{"stream": item, "event": eventObject(item, "bench.asked")}
	})
}

func (j Job) httpListDelayed(ctx context.Context) (int, error) {
	return j.cursorPages(ctx, "Delayed/List", "events", "next", "after")
}

func (j Job) httpAppendLater(ctx context.Context) (int, error) {
	due := strconv.FormatInt(time.Now().Add(time.Hour).UnixNano(), 10)
	return j.rpcForEach(ctx, "Schedules/AppendLater", func(item string) object {
		return object{"stream": item, "at": due, "event": eventObject(item, "bench.order")}
	})
}

func (j Job) httpCreateSchedules(ctx context.Context) (int, error) {
	return j.rpcForEach(ctx, "Schedules/Create", func(item string) object {
		action := object{"append": object{"stream": item, "event": eventObject("", "bench.order")}}
		return object{"name": item, "spec": object{"every": 24 * time.Hour, "action": action}}
	})
}

func (j Job) httpListRuns(ctx context.Context) (int, error) {
	return j.cursorPages(ctx, "Workflows/List", "runs", "cursor", "cursor")
}

func (j Job) httpStartRuns(ctx context.Context) (int, error) {
	return each(j.N, underWay, func(i int) error {
		if _, err := j.rpc(ctx, "Workflows/Start", object{"id": j.item(i), "type": "bench.steps", "input": "3"}); err != nil {
			return err
		}
		outcome, err := j.rpc(ctx, "Workflows/Wait", object{"id": j.item(i), "wait": 30 * time.Second})
		if err == nil && outcome["status"] != "COMPLETED" {
			err = fmt.Errorf("run %s has not completed: %v", j.item(i), outcome)
		}
		return err
	})
}

func (j Job) httpGetBlob(ctx context.Context) (int, error) {
	return piecesOf(j.send(ctx, http.MethodGet, "/v1/blobs/"+j.BlobID(), "", nil))
}

func (j Job) httpPutBlob(ctx context.Context) (int, error) {
	file, err := os.Open(j.File)
	if err != nil {
		return 0, err
	}
	text, err := textOf(j.send(ctx, http.MethodPut, "/v1/blobs/"+j.Name, "application/octet-stream", file)) // closes the file
	if err != nil {
		return 0, err
	}
	var blob struct{ Size int }
	err = json.Unmarshal(text, &blob)
	return blob.Size / pieceBytes, err
}

func (j Job) httpShowOwner(ctx context.Context) (int, error) {
	report, err := j.rpc(ctx, "Owners/Show", object{"owner": j.Name + "/o"})
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(fmt.Sprint(objectOf(report["counts"])["keys"]))
}
