package integration

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// rawStreams opens two-way streams at a node by hand, in one codec of the Connect protocol.
type rawStreams struct {
	*flowTest
	http       *http.Client
	url, codec string
}

func (f *flowTest) rawStreams(url, codec string) rawStreams {
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	transport := &http.Transport{Protocols: protocols}
	f.Cleanup(transport.CloseIdleConnections)
	return rawStreams{f, &http.Client{Transport: transport}, url, codec}
}

// frame returns the frame of a message, which is given in both codecs.
func (s rawStreams) frame(inJSON, inProto string) []byte {
	message := map[string]string{"json": inJSON, "proto": inProto}[s.codec]
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
}

// field encodes a short field of protobuf that has bytes.
func field(number byte, value string) string {
	return string([]byte{number<<3 | 2, byte(len(value))}) + value
}

func (s rawStreams) open(ctx context.Context, procedure string, body io.Reader) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url+"/edri.v1."+procedure, body)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/connect+"+s.codec)
	response, err := s.http.Do(request)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// exchange sends frames and ends its side. It returns the messages of the answer, and the code of
// the stream's error.
func (s rawStreams) exchange(procedure string, frames ...[]byte) (messages []byte, code string) {
	s.Helper()
	// Of unknown length, as a stream is.
	body, err := s.open(s.ctx, procedure, io.MultiReader(bytes.NewReader(slices.Concat(frames...))))
	must(s.T, err)
	defer body.Close()
	answer, err := io.ReadAll(body)
	must(s.T, err)
	for len(answer) >= 5 {
		message := answer[5 : 5+binary.BigEndian.Uint32(answer[1:])]
		if answer[0] != 0 {
			var end struct{ Error struct{ Code string } }
			must(s.T, json.Unmarshal(message, &end))
			return messages, end.Error.Code
		}
		messages, answer = append(messages, message...), answer[5+len(message):]
	}
	return messages, "no end"
}

func (s rawStreams) worker(workflow string) []byte {
	return s.frame(fmt.Sprintf(`{"workflows":[{"type":%q,"version":1}],"credits":1}`, workflow), field(2, field(1, workflow)+"\x10\x01")+"\x20\x01")
}

func TestHowTwoWayStreamsEnd(t *testing.T) {
	t.Parallel()
	f := newFlowTest(t, 3)
	_, err := f.api.CreateSubscription(f.ctx, event.Subscription{Name: "s"}, managers.Start{})
	must(t, err)
	must(t, f.api.Define(f.ctx, workflows.Definition{Name: "idle", Version: 1}))
	must(t, f.api.TerminateRun(f.ctx, f.run("idle", "ended", nil), "it was enough"))
	lead := leader(t, f.c)
	var aborts sync.WaitGroup
	defer aborts.Wait()
	for node, url := range map[string]string{"leader": lead.URL(), "follower": f.c.Followers(lead)[0].URL()} {
		for _, codec := range []string{"json", "proto"} {
			s := f.rawStreams(url, codec)
			s.refusesBadFrames()
			s.answersAfterAHalfClose()
			for i := range 6 {
				aborts.Go(func() { s.countsAnAbortedWorkerAsLost(fmt.Sprint("w", node, codec, i), i%2 == 0) })
				aborts.Go(func() { s.countsAnAbortedMemberAsLost(fmt.Sprint("m", node, codec, i), i%2 == 0) })
			}
		}
	}
}

func (s rawStreams) refusesBadFrames() {
	for procedure, first := range map[string][]byte{
		"Events/CommitStream":   nil,
		"Requests/CallStream":   nil,
		"Keys/GetStream":        nil,
		"Workflows/WaitMany":    nil,
		"Workflows/Work":        s.worker("idle"),
		"Subscriptions/Deliver": s.frame(`{"subscription":"s"}`, field(1, "s")),
	} {
		garbage := s.frame(`{"`, "\xff\xff")
		for name, c := range map[string]struct {
			frame []byte
			want  string
		}{
			"garbage":       {garbage, "invalid_argument"},
			"no such field": {s.frame(`{"nothing":1}`, "\x00\x01"), "invalid_argument"},
			"cut frame":     {garbage[:6], "internal"}, // as package connect calls it
			"no more":       {nil, ""},
		} {
			if _, code := s.exchange(procedure, first, c.frame); code != c.want {
				s.Errorf("%s in %s at %s, %s: the stream ends with %q, want %q", procedure, s.codec, s.url, name, code, c.want)
			}
		}
		if _, code := s.exchange(procedure); first != nil && code != "invalid_argument" {
			s.Errorf("%s in %s at %s, no first frame: the stream ends with %q", procedure, s.codec, s.url, code)
		}
	}
}

func (s rawStreams) answersAfterAHalfClose() {
	for _, c := range []struct {
		procedure string
		frame     []byte
		want      string
	}{
		{"Workflows/WaitMany", s.frame(`{"runs":[{"id":"ended"}]}`, field(1, field(1, "ended"))), "it was enough"},
		{"Workflows/WaitMany", s.frame(`{"runs":[{"id":"none"}]}`, field(1, field(1, "none"))), "there is no run none"},
		{"Keys/GetStream", s.frame(`{"keys":[{"bucket":"none","key":"k"}]}`, field(1, field(1, "none")+field(2, "k"))), "not_found"},
		{"Requests/CallStream", s.frame(`{"calls":[{"id":1,"request":{}}]}`, field(1, "\x08\x01"+field(2, ""))), "invalid"},
		{"Events/CommitStream", s.frame(`{"commits":[{"session":127,"sequence":1}]}`, field(1, "\x10\x7f\x20\x01")), "session"},
	} {
		if got, code := s.exchange(c.procedure, c.frame); code != "" || !strings.Contains(string(got), c.want) {
			s.Errorf("%s in %s at %s: answers %q and ends with %q, want %q", c.procedure, s.codec, s.url, got, code, c.want)
		}
	}
}

func (s rawStreams) countsAnAbortedWorkerAsLost(name string, endFirst bool) {
	err := s.api.Define(s.ctx, workflows.Definition{Name: name, Version: 1})
	if err == nil {
		_, _, err = s.api.StartRun(s.ctx, workflows.Start{ID: name, Type: name})
	}
	if err == nil {
		_, err = s.takeAndAbort("Workflows/Work", s.worker(name), name, endFirst)
	}
	for err == nil {
		var r client.Run
		if r, err = s.api.Run(s.ctx, client.RunID{ID: name}, client.Linearizable); r.Unread == 1 { // the note of the loss
			return
		}
		time.Sleep(200 * time.Millisecond)
	}
	s.Errorf("the worker of %s is not counted as lost: %v", name, err)
}

func (s rawStreams) countsAnAbortedMemberAsLost(name string, endFirst bool) {
	member := func(s rawStreams) []byte {
		return s.frame(fmt.Sprintf(`{"subscription":%q,"credits":1}`, name), field(1, name)+"\x18\x01")
	}
	filter, err := event.ParseFilter(fmt.Appendf(nil, `{"exact":{"type":%q}}`, name))
	if err == nil {
		_, err = s.api.CreateSubscription(s.ctx, event.Subscription{Name: name, Filter: filter}, managers.Start{First: true})
	}
	if err == nil {
		_, err = s.api.Append(s.ctx, name, event.ExpectAny, event.Event{ID: name, Source: "test", Type: name})
	}
	if err == nil {
		_, err = s.takeAndAbort("Subscriptions/Deliver", member(s), name, endFirst)
	}
	var again []byte
	if s.codec = "json"; err == nil {
		again, err = s.takeAndAbort("Subscriptions/Deliver", member(s), `"attempt"`, false)
	}
	if !bytes.Contains(bytes.ReplaceAll(again, []byte(" "), nil), []byte(`"attempt":2`)) {
		s.Errorf("the member of %s is not counted as lost: %q, %v", name, again, err)
	}
}

// takeAndAbort sends a first frame, reads until the answer has a text, and resets the stream. With
// endFirst, it sends the regular end of the request right before, as Go's HTTP/2 client does.
func (s rawStreams) takeAndAbort(procedure string, first []byte, text string, endFirst bool) (got []byte, err error) {
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	request, more := io.Pipe()
	defer more.Close()
	context.AfterFunc(s.ctx, func() { _ = more.Close() }) // or net/http ignores the test's timeout
	go func() { _, _ = more.Write(first) }()
	body, err := s.open(ctx, procedure, request)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	for buffer := make([]byte, 4096); !bytes.Contains(got, []byte(text)); {
		n, err := body.Read(buffer)
		if err != nil {
			return got, err
		}
		got = append(got, buffer[:n]...)
	}
	if endFirst {
		cancel()
		_ = more.Close()
		_, _ = io.Copy(io.Discard, body) // until the reset
	}
	return got, nil
}
