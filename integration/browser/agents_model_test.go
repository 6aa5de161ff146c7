package browser

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

const finalAnswer = "I have refunded only order 7."

// modelTurn is one answer of the mock model.
type modelTurn struct {
	expects       []string // in the request
	text          string
	tool          string
	orders        []string // one call of the tool for each
	hangs, cutOff bool     // after the text
}

var modelTurns = []modelTurn{
	{expects: []string{"Refund orders 7 and 8", "Looks up an order."}, text: "Let me look.", tool: "look_up", orders: []string{"7"}},
	{expects: []string{"Let me look.", "Order 7 cost 70 euros."}, tool: "refund", orders: []string{"7", "8"}},
	{text: "This answer hangs", hangs: true},
	{text: "This answer is cut off", cutOff: true},
	{expects: []string{"Order 7 cost 70 euros.", `"refunded"`, `"declined"`}, text: finalAnswer},
}

// mockModel streams modelTurns in the format of OpenAI's Responses API or Chat Completions API.
type mockModel struct {
	url   string
	calls atomic.Int32
}

func startModel(t *testing.T) *mockModel {
	m := &mockModel{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		turn := modelTurns[min(int(m.calls.Add(1)), len(modelTurns))-1]
		request, _ := io.ReadAll(r.Body) // a partial request lacks the words
		for _, words := range turn.expects {
			if !strings.Contains(string(request), words) {
				t.Errorf("the model expects %q in %s", words, request)
			}
		}
		delta := `{"choices":[{"delta":{"content":%q}}]}`
		last := turn.lastChatChunk()
		if r.URL.Path == "/responses" {
			delta = `{"type":"response.output_text.delta","delta":%q}`
			last = turn.completedResponse()
		}
		w.Header().Set("Content-Type", "text/event-stream")
		for token := range strings.SplitAfterSeq(turn.text, " ") {
			fmt.Fprintf(w, "data: "+delta+"\n\n", token)
			w.(http.Flusher).Flush()
		}
		if turn.hangs {
			<-r.Context().Done()
		} else if !turn.cutOff {
			fmt.Fprintf(w, "data: %s\n\n", last)
		}
	}))
	t.Cleanup(server.Close)
	m.url = server.URL
	return m
}

func (m modelTurn) function(order string) string {
	return fmt.Sprintf(`"name":%q,"arguments":%q`, m.tool, `{"order":"`+order+`"}`)
}

func (m modelTurn) lastChatChunk() string {
	reason := "stop"
	var calls []string
	for i, order := range m.orders {
		reason = "tool_calls"
		calls = append(calls, fmt.Sprintf(`{"index":%d,"id":%q,"type":"function","function":{%s}}`, i, m.tool+order, m.function(order)))
	}
	return fmt.Sprintf(`{"choices":[{"delta":{"tool_calls":[%s]},"finish_reason":%q}]}`, strings.Join(calls, ","), reason)
}

func (m modelTurn) completedResponse() string {
	var output []string
	if m.text != "" {
		output = append(output, fmt.Sprintf(`{"type":"message","id":"msg_%s","role":"assistant","status":"completed",`+
			`"content":[{"type":"output_text","text":%q,"annotations":[]}]}`, m.tool, m.text))
	}
	for _, order := range m.orders {
		output = append(output, fmt.Sprintf(`{"type":"function_call","call_id":%q,%s}`, m.tool+order, m.function(order)))
	}
	return fmt.Sprintf(`{"type":"response.completed","response":{"output":[%s]}}`, strings.Join(output, ","))
}
