package workflows_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// streamCase says in JSON how to use a two-way procedure.
type streamCase struct {
	first string // the first frame, if the procedure needs one
	list  string // the field of a frame that has the requests
	// Each request gets one result, which has the text want once.
	request, want string
}

// streamCases has a case for each two-way procedure of the schema.
var streamCases = map[string]streamCase{
	"Events/CommitStream":   {"", "commits", `{"session":1000000,"sequence":1}`, "session_expired"},
	"Requests/CallStream":   {"", "calls", `{"id":1,"request":{}}`, "invalid"},
	"Links/Push":            {"", "batches", `{}`, "not_found"},
	"Tunnels/Connect":       {"", "packets", `{"channel":1,"join":{"tunnel":1000000}}`, "not_found"},
	"Keys/GetStream":        {"", "keys", `{"bucket":"none","key":"k"}`, "not_found"},
	"Workflows/WaitMany":    {"", "runs", `{"id":"ended"}`, "it was enough"},
	"Workflows/Work":        {`{"workflows":[{"type":"idle","version":1}],"credits":1,"rules":7,"firstRules":7}`, "advances", `{"advance":{"number":1000000,"advance":1}}`, "invalid"},
	"Subscriptions/Deliver": {`{"subscription":"s"}`, "settlements", `{"id":1,"settle":{"position":1,"token":"AA=="}}`, "invalid"},
}

func (c streamCase) requests(n int) string {
	return fmt.Sprintf(`{%q:[%s]}`, c.list, strings.Join(slices.Repeat([]string{c.request}, n), ","))
}

// twoWayProcedures returns the request type of each two-way procedure of the schema.
func twoWayProcedures() map[string]protoreflect.MessageDescriptor {
	requests := map[string]protoreflect.MessageDescriptor{}
	protoregistry.GlobalFiles.RangeFilesByPackage("edri.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				if m := service.Methods().Get(j); m.IsStreamingClient() && m.IsStreamingServer() {
					requests[fmt.Sprint(service.Name(), "/", m.Name())] = m.Input()
				}
			}
		}
		return true
	})
	return requests
}

// rawStreams opens two-way streams at a node by hand, in one codec of the Connect protocol.
type rawStreams struct {
	*flowTest
	http       *http.Client
	url, codec string
	resets     bool // it aborts as package client does, and says so
}

func (f *flowTest) rawStreams(url, codec string) rawStreams {
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	transport := &http.Transport{Protocols: protocols, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: 64 << 10}}
	f.Cleanup(transport.CloseIdleConnections)
	return rawStreams{f, &http.Client{Transport: transport}, url, codec, false}
}

// frame returns the frame of a message, which is given in both codecs.
func (s rawStreams) frame(inJSON, inProto string) []byte {
	message := map[string]string{"json": inJSON, "proto": inProto}[s.codec]
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...)
}

// encode returns the frame of a procedure's request, which is given in JSON. It returns nil for "".
func (s rawStreams) encode(procedure, inJSON string) []byte {
	if inJSON == "" {
		return nil
	}
	m := dynamicpb.NewMessage(twoWayProcedures()[procedure])
	harness.Must(s.T, protojson.Unmarshal([]byte(inJSON), m))
	inProto, err := proto.Marshal(m)
	harness.Must(s.T, err)
	return s.frame(inJSON, string(inProto))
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
	var sender abort.Doer = s.http
	if s.resets {
		sender = abort.Client{Next: s.http}
		request.Header.Set(abort.Header, "true")
		request.Header.Set("Edri-Effect-Keys", "true")
	}
	response, err := sender.Do(request)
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
	harness.Must(s.T, err)
	return readToEnd(body)
}

// readToEnd returns the messages of a stream's answer, and the code of its error.
func readToEnd(body io.ReadCloser) (messages []byte, code string) {
	defer body.Close()
	answer, err := io.ReadAll(body)
	if err != nil {
		return nil, err.Error()
	}
	for len(answer) >= 5 {
		message := answer[5 : 5+binary.BigEndian.Uint32(answer[1:])]
		if answer[0] != 0 {
			var end struct{ Error struct{ Code string } }
			if err := json.Unmarshal(message, &end); err != nil {
				return messages, err.Error()
			}
			return messages, end.Error.Code
		}
		messages, answer = append(messages, message...), answer[5+len(message):]
	}
	return messages, "no end"
}

// begin opens a stream and sends one request. It returns when the node begins to answer. Closing more
// ends the caller's side.
func (s rawStreams) begin(ctx context.Context, procedure string) (more io.WriteCloser, body io.ReadCloser) {
	c := streamCases[procedure]
	first := slices.Concat(s.encode(procedure, c.first), s.encode(procedure, c.requests(1)))
	request, more := io.Pipe()
	context.AfterFunc(ctx, func() { _ = request.CloseWithError(ctx.Err()) })
	go func() { _, _ = more.Write(first) }()
	body, err := s.open(ctx, procedure, request)
	harness.Must(s.T, err)
	return more, body
}

func (s rawStreams) worker(workflow string) []byte {
	const rules = "\x40\x07\xf8\x01\x07" // the fields rules and first_rules
	return s.frame(fmt.Sprintf(`{"workflows":[{"type":%q,"version":1}],"credits":1,"rules":7,"firstRules":7}`, workflow), field(2, field(1, workflow)+"\x10\x01")+"\x20\x01"+rules)
}

// Every two-way stream behaves alike after a bad frame, a half-close and an abort, with a slow reader,
// and when its node stops. None leaves a goroutine behind.
func TestHowTwoWayStreamsEnd(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	if got, want := slices.Sorted(maps.Keys(streamCases)), slices.Sorted(maps.Keys(twoWayProcedures())); !slices.Equal(got, want) {
		t.Fatalf("streamCases has %v, but the schema's two-way procedures are %v", got, want)
	}
	f := newFlowTest(t, 3, harness.PatientRaft...) // the floods take all processors, and a new leader would end the streams
	_, err := f.api.CreateSubscription(f.ctx, event.Subscription{Name: "s"}, managers.Start{})
	harness.Must(t, err)
	harness.Must(t, f.api.Define(f.ctx, workflows.Definition{Name: "idle", Version: 1}))
	harness.Must(t, f.api.TerminateRun(f.ctx, f.run("idle", "ended", nil), "it was enough"))
	lead := harness.Leader(t, f.c)
	follower := f.c.Followers(lead)[0]
	var aborts sync.WaitGroup
	defer aborts.Wait()
	for node, url := range map[string]string{"leader": lead.URL(), "follower": follower.URL()} {
		for _, codec := range []string{"json", "proto"} {
			s := f.rawStreams(url, codec)
			s.refusesBadFrames()
			s.answersAfterAHalfClose()
			// If a caller ends its side first and has not sent abort.Header, the result depends on the clock.
			// Package api tests that case with a fake clock.
			for i, way := range slices.Repeat([]struct{ resets, endFirst bool }{{false, false}, {true, false}, {true, true}}, 2) {
				s := s
				s.resets = way.resets
				aborts.Go(func() { s.countsAsLost(rawStreams.abortWorker, fmt.Sprint("w", node, codec, i), way.endFirst) })
				aborts.Go(func() { s.countsAsLost(rawStreams.abortMember, fmt.Sprint("m", node, codec, i), way.endFirst) })
			}
		}
	}
	aborts.Wait()
	f.rawStreams(lead.URL(), "json").holdsBackSlowReaders()
	harness.Must(t, f.api.Close()) // it has a commit stream
	for _, n := range f.c.Nodes() {
		f.rawStreams(n.URL(), "json").leavesNoGoroutine()
	}
	for _, n := range []*cluster.Node{follower, lead} {
		f.rawStreams(n.URL(), "json").endsWhenTheNodeStops(n)
	}
}

func (s rawStreams) refusesBadFrames() {
	for procedure, use := range streamCases {
		first := s.encode(procedure, use.first)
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
	answers := func(procedure string, c streamCase) {
		got, code := s.exchange(procedure, s.encode(procedure, c.first), s.encode(procedure, c.requests(3)))
		if code != "" || bytes.Count(got, []byte(c.want)) != 3 {
			s.Errorf("%s in %s at %s: answers %q and ends with %q, want %q three times", procedure, s.codec, s.url, got, code, c.want)
		}
	}
	for procedure, c := range streamCases {
		answers(procedure, c)
	}
	answers("Workflows/WaitMany", streamCase{"", "runs", `{"id":"none"}`, "there is no run none"})
}

// holdsBackSlowReaders sends requests without reading results, until the node takes no more. One caller
// then reads, and gets every result. Another aborts its stream.
func (s rawStreams) holdsBackSlowReaders() {
	var callers sync.WaitGroup
	defer callers.Wait()
	for procedure, c := range streamCases {
		// The spaces fill the buffers of HTTP/2 with few requests.
		frame := s.frame(c.requests(floodBatch)+strings.Repeat(" ", 256<<10), "")
		for _, reads := range []bool{true, false} {
			ctx, cancel := context.WithCancel(s.ctx)
			// Stalled streams fill their connection, so each gets its own.
			more, body := s.rawStreams(s.url, s.codec).begin(ctx, procedure)
			callers.Go(func() {
				defer body.Close() // a context alone does not reset a stream whose write has stalled
				defer cancel()
				frames, stalled := flood(more, frame)
				if !stalled {
					s.Errorf("%s took %d requests from a caller that reads nothing", procedure, frames*floodBatch)
				} else if reads {
					got, code := readToEnd(body)
					if n, want := bytes.Count(got, []byte(c.want)), 1+frames*floodBatch; code != "" || n != want {
						s.Errorf("%s: a slow reader gets %d of %d results, and the stream ends with %q", procedure, n, want, code)
					}
				}
			})
		}
	}
}

// A flood has frames of floodBatch requests. floodFrames of them are more than any stream may take.
const floodBatch, floodFrames = 250, 160

// flood writes a frame again and again until a write stalls. It closes w when that write has ended.
func flood(w io.WriteCloser, frame []byte) (frames int, stalled bool) {
	for frames < floodFrames {
		frames++
		written := make(chan struct{})
		go func() {
			defer close(written)
			_, _ = w.Write(frame) // the reader of the answer learns of a failure
		}()
		select {
		case <-written:
		case <-time.After(time.Second):
			go func() { <-written; _ = w.Close() }()
			return frames, true
		}
	}
	return frames, false
}

// streamCode matches the functions of package api that serve two-way streams, in a stack trace.
var streamCode = regexp.MustCompile(`edri/server/api/internal/\S*(Stream|[dD]uplex|streamAtLeader|passRe)\S*`)

// streamGoroutines returns the functions for two-way streams that the node's goroutines run.
func (s rawStreams) streamGoroutines() []string {
	response, err := s.http.Get(s.url + "/debug/pprof/goroutine?debug=1")
	harness.Must(s.T, err)
	defer response.Body.Close()
	stacks, err := io.ReadAll(response.Body)
	harness.Must(s.T, err)
	return streamCode.FindAllString(string(stacks), -1)
}

func (s rawStreams) leavesNoGoroutine() {
	for deadline := time.Now().Add(3 * time.Minute); ; time.Sleep(50 * time.Millisecond) {
		left := s.streamGoroutines()
		if len(left) == 0 {
			return
		}
		if time.Now().After(deadline) {
			s.Fatalf("all streams at %s have ended, but goroutines still run %v", s.url, left)
		}
	}
}

func (s rawStreams) endsWhenTheNodeStops(n *cluster.Node) {
	bodies := map[string]io.ReadCloser{}
	for procedure := range streamCases {
		_, bodies[procedure] = s.begin(s.ctx, procedure)
	}
	if running := s.streamGoroutines(); len(running) < len(streamCases) {
		s.Errorf("streamCode finds only %v while all streams are open, so it would miss leaks", running)
	}
	if code, err := n.Terminate(s.ctx); code != 0 || err != nil {
		s.Errorf("the node at %s exits with %d, %v", s.url, code, err)
	}
	for procedure, body := range bodies {
		if _, code := readToEnd(body); code != "unavailable" {
			s.Errorf("%s at %s: the stream ends with %q when the node stops", procedure, s.url, code)
		}
	}
}

// countsAsLost checks that the node counts a caller as lost after it has aborted its stream.
func (s rawStreams) countsAsLost(abortCaller func(s rawStreams, name string, endFirst bool) error, name string, endFirst bool) {
	if err := abortCaller(s, name, endFirst); err != nil {
		s.Errorf("%s is not counted as lost: %v", name, err)
	}
}

// abortWorker aborts a worker that holds a task, and waits until the run has a note of the loss.
func (s rawStreams) abortWorker(name string, endFirst bool) error {
	err := s.api.Define(s.ctx, workflows.Definition{Name: name, Version: 1})
	if err == nil {
		_, _, err = s.api.StartRun(s.ctx, workflows.Start{ID: name, Type: name})
	}
	if err == nil {
		_, err = s.takeAndAbort("Workflows/Work", s.worker(name), name, endFirst)
	}
	for err == nil {
		var r client.Run
		if r, err = s.api.Run(s.ctx, client.RunID{ID: name}, client.Linearizable); r.Unread == 1 {
			return nil
		}
		time.Sleep(200 * time.Millisecond)
	}
	return err
}

// abortMember aborts a member that holds an event, and checks that the next delivery is the second attempt.
func (s rawStreams) abortMember(name string, endFirst bool) error {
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
		return fmt.Errorf("the next member gets %q, %v", again, err)
	}
	return nil
}

// takeAndAbort sends a first frame, reads until the answer has a text, and resets the stream. With
// endFirst, it also closes the request's body, which must not reach the node as a regular end.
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
