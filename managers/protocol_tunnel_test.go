package managers

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/schema"
)

// withTunnel returns a process that has said hello and has tunnel 2. Tunnel 1 has ended.
func withTunnel() (*instance, *workerTunnel) {
	i := newInstance(&pool{process: Process{Command: []string{"worker"}}}, 0)
	close(i.hello)
	t := newWorkerTunnel(2)
	i.lastID, i.tunnels = 2, map[uint64]*workerTunnel{2: t}
	return i, t
}

func acceptLine(i *instance, line string) error {
	m, err := decodeMessage([]byte(line))
	if err != nil {
		return err
	}
	return i.accept(m, len(line)+1)
}

func TestLinesOfTunnelsAreChecked(t *testing.T) {
	t.Parallel()
	const frame, end = `{"frame":{"id":2,"text":"a"}}` + "\n", `{"end":{"id":2}}` + "\n"
	for lines, want := range map[string]string{
		frame + end + `{"commit":{"id":2}}`:          "",
		`{"ack":{"id":2}}` + "\n" + frame:            "",
		`{"frame":{"id":1,"text":"late"}}`:           "",
		`{"nak":{"id":1}}`:                           "",
		end + `{"end":{"id":2,"problem":{}}}`:        "",
		`{"frame":{"id":3,"text":"a"}}`:              "no tunnel 3",
		`{"ack":{"id":3}}`:                           "no delivery 3",
		`{"window":{"bytes":1}}`:                     "no tunnel 0",
		`{"window":{"id":2,"bytes":-1}}`:             "not within",
		`{"frame":{"id":2,"words":"a"}}`:             "unknown field",
		`{"commit":{"id":2,"respond":{}}}`:           "unknown field",
		`{"frame":{"id":2,"dataBase64":"not that"}}`: "base64",
		end + frame: "has ended the output",
		end + end:   "has ended the output",
	} {
		i, _ := withTunnel()
		var err error
		for line := range strings.Lines(lines) {
			err = errors.Join(err, acceptLine(i, line))
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", lines, err, want)
		}
	}
}

func TestAFrameHasOneValidPayload(t *testing.T) {
	t.Parallel()
	for fields, valid := range map[string]bool{
		`"text":""`: true, `"data":null`: true, `"dataBase64":""`: true, `"file":{}`: true,
		`"n":1`: false, `"text":"a","data":1`: false, `"text":1`: false, `"text":null`: false,
		`"text":"\ud83d"`: false, "\"text\":\"\xff\"": false, "\"data\":\"\xff\"": false,
	} {
		m, err := decodeMessage([]byte(`{"frame":{"id":1,` + fields + `}}`))
		if err == nil {
			_, err = m.Frame.message()
		}
		if (err == nil) != valid {
			t.Errorf("%s: got %v", fields, err)
		}
	}
}

// A worker that keeps to its window never makes the reader wait, and one that does not cannot fill memory.
func TestTheQueueOfATunnelHoldsOneWindow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		i, tunnel := withTunnel()
		line := `{"frame":{"id":2,"text":"` + strings.Repeat("x", 1000) + `"}}`
		for window := firstWindow; window > 0; window -= len(line) + 1 {
			if err := acceptLine(i, line); err != nil {
				t.Fatal(err)
			}
		}
		beyond := make(chan error, 1)
		go func() { beyond <- acceptLine(i, line) }()
		if synctest.Wait(); len(beyond) > 0 {
			t.Fatal("a line beyond the window was queued")
		}
		i.drainTunnels()
		if err := <-beyond; err != nil {
			t.Error(err)
		}
		if _, ok := tunnel.due(); ok {
			t.Error("a line is due for a process that has exited")
		}
	})
}

// Any lines of a worker are refused or queued, and each queued frame goes out as a line that means the same.
func FuzzTunnelLines(f *testing.F) {
	f.Add(`{"frame":{"id":2,"n":1,"text":"é\n"}}` + "\n" + `{"end":{"id":2}}` + "\n" + `{"ack":{"id":2}}`)
	f.Add(`{"frame":{"id":2,"data":{"a": [1.10]}}}` + "\n" + `{"frame":{"id":2,"dataBase64":"/w=="}}`)
	f.Add(`{"frame":{"id":2,"file":{"name":"a","size":1}}}` + "\n" + `{"window":{"id":2,"bytes":9007199254740992}}`)
	f.Add(`{"commit":{"id":2,"read":1,"append":[{"event":{"type":"t"}}],"put":[{"key":"k","value":1}]}}`)
	f.Add(`{"end":{"id":2,"problem":{"status":403,"title":"no"}}}` + "\n" + `{"frame":{"id":1}}`)
	f.Fuzz(func(t *testing.T, lines string) {
		i, tunnel := withTunnel()
		tunnel.draining = true // so that no line waits
		for line := range strings.Lines(lines) {
			m, err := decodeMessage([]byte(line))
			if err != nil || m.Get != nil || i.accept(m, len(line)) != nil {
				break
			}
		}
		if tunnel.window < firstWindow {
			t.Errorf("the window has shrunk to %d", tunnel.window)
		}
		for n, line := range tunnel.queue {
			switch {
			case line.last != nil && n != len(tunnel.queue)-1:
				t.Error("a line is queued after the answer")
			case line.commit != nil:
				if effects, err := line.commit.effects(anOrigin); err == nil {
					_, _ = anOrigin.complete(effects) // must not panic
				}
			case line.frame != nil:
				if m, err := line.frame.message(); err == nil {
					checkRoundTrip(t, m)
				}
			}
		}
	})
}

// Whatever a caller sends reaches the worker unchanged, on one line.
func FuzzFrameToWorker(f *testing.F) {
	f.Add(uint8(schema.MessageText), []byte("a\nb\u2028"))
	f.Add(uint8(schema.MessageText), []byte("\xc3"))
	f.Add(uint8(schema.MessageJSON), []byte("{\n\"a\": \"<\"}"))
	f.Add(uint8(schema.MessageJSON), []byte("{"))
	f.Add(uint8(schema.MessageBytes), []byte(nil))
	f.Fuzz(func(t *testing.T, kind uint8, data []byte) {
		checkRoundTrip(t, schema.Message{Kind: schema.MessageKind(kind % uint8(schema.MessageFile)), Data: data})
	})
}

func checkRoundTrip(t *testing.T, sent schema.Message) {
	t.Helper()
	line, err := newFrame(2, sent).encode()
	if err != nil || bytes.IndexByte(line, '\n') != len(line)-1 {
		t.Fatalf("%+v makes the line %q, %v", sent, line, err)
	}
	m, err := decodeMessage(line)
	if err != nil {
		if len(sent.Data) > 10_000 {
			return // JSON may be nested too deeply for a line
		}
		t.Fatalf("decode %q: %v", line, err)
	}
	got, err := m.Frame.message()
	want := sent.Data
	if got.Kind == schema.MessageJSON {
		var compact bytes.Buffer
		_ = json.Compact(&compact, want)
		want = compact.Bytes()
	}
	if err != nil || !bytes.Equal(got.Data, want) || got.Kind != sent.Kind && got.Kind != schema.MessageBytes {
		t.Errorf("got %+v, %v, want %+v", got, err, sent)
	}
}
