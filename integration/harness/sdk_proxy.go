package harness

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/integration/cluster"
)

// sdkProxy stands between an SDK and a cluster, and causes the faults that the SDK's tests ask for.
//
//	/servers                 returns the nodes' URLs, the leader's first
//	/kill-leader             kills the leader, the first time only
//	/freeze-leader           stops the leader's process
//	/restore                 restores another cluster to its beginning, and returns its URL and a token
//	/thaw                    lets all stopped processes go on
//	/faults?path=P&plan=A,B  plans faults for the next requests whose path ends in P, and returns
//	                         the unused faults of the last plan
//
// The faults:
//
//	pass        none
//	drop        the request is lost
//	outage      this and all later requests are lost
//	hang        the request gets no answer
//	empty       the proxy answers 200 without a body
//	missing     the proxy answers 404, as a node that is no host does
//	lose        the request is executed, and its answer is lost
//	502         the request is executed, and the proxy answers in the node's place
//	unsure      the commits are executed, and the node says that it has lost sight of all but the first
//	deny        the request arrives with a wrong token
//	expire      the commit's session has ended
//	cut-event   a read breaks after its first event
//	cut-cursor  a read breaks after its first cursor
//	cut-change  a watch breaks after its first changes
type sdkProxy struct {
	cluster *cluster.Cluster
	other   *Restorable
	nodes   http.RoundTripper
	kill    sync.Once

	mu   sync.Mutex
	path string
	plan []string
}

func (p *sdkProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var err error
	switch r.URL.Path {
	case "/faults":
		_, err = io.WriteString(w, p.replan(r.FormValue("path"), r.FormValue("plan")))
	case "/servers", "/kill-leader", "/freeze-leader":
		err = p.serveLeader(w, r)
	case "/restore":
		err = p.other.Restore(r.Context(), w)
	case "/thaw":
		for _, n := range p.cluster.Nodes() {
			if n.Paused() {
				err = errors.Join(err, n.Resume())
			}
		}
	default:
		err = p.forward(w, r, p.nextFault(r.URL.Path))
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
	}
}

func (p *sdkProxy) serveLeader(w io.Writer, r *http.Request) error {
	leader, err := p.cluster.Leader(r.Context())
	if err != nil {
		return err
	}
	if r.URL.Path == "/kill-leader" {
		p.kill.Do(func() { err = leader.Kill() })
		return err
	}
	if r.URL.Path == "/freeze-leader" {
		return leader.Pause()
	}
	urls := leader.URL()
	for _, n := range p.cluster.Followers(leader) {
		urls += "," + n.URL()
	}
	_, err = io.WriteString(w, urls)
	return err
}

func (p *sdkProxy) replan(path, plan string) (unused string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	unused = strings.TrimPrefix(strings.Join(p.plan, ","), "outage")
	p.path, p.plan = path, strings.Split(plan, ",")
	return unused
}

func (p *sdkProxy) nextFault(path string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.plan) == 0 || !strings.HasSuffix(path, p.path) {
		return "pass"
	}
	fault := p.plan[0]
	if fault != "outage" {
		p.plan = p.plan[1:]
	}
	return fault
}

func (p *sdkProxy) forward(w http.ResponseWriter, r *http.Request, fault string) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	switch fault {
	case "drop", "outage":
		panic(http.ErrAbortHandler)
	case "hang":
		<-r.Context().Done()
		return nil
	case "empty":
		return nil
	case "missing":
		http.NotFound(w, r)
		return nil
	case "deny":
		r.Header.Set("Authorization", "Bearer wrong")
	case "expire":
		if err := p.endSession(r, body); err != nil {
			return err
		}
	}
	send := p.send
	if slices.Contains([]string{"lose", "502", "unsure", "deny"}, fault) {
		send = p.sendUntilAvailable
	}
	response, err := send(r, body)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	switch fault {
	case "lose":
		panic(http.ErrAbortHandler)
	case "502":
		return io.ErrUnexpectedEOF
	case "unsure":
		return hideResults(w, response.Body)
	case "cut-event":
		cutAfter(w, response.Body, `"specversion"`)
	case "cut-cursor":
		cutAfter(w, response.Body, `"cursor"`)
	case "cut-change":
		cutAfterMessage(w, response.Body, `"changes"`)
	}
	maps.Copy(w.Header(), response.Header)
	w.WriteHeader(response.StatusCode)
	_, err = io.Copy(sdkFlusher{w}, response.Body)
	return err
}

// hideResults copies an answer of CommitMany, with outcome_unknown in place of each result after the first.
func hideResults(w io.Writer, body io.Reader) error {
	var frame map[string][]json.RawMessage
	if err := json.NewDecoder(body).Decode(&frame); err != nil {
		return err
	}
	for i := 1; i < len(frame["results"]); i++ {
		frame["results"][i] = json.RawMessage(`{"open":true,"error":{"code":"outcome_unknown"}}`)
	}
	return json.NewEncoder(w).Encode(frame)
}

// sdkFlusher passes an endless answer on as it comes.
type sdkFlusher struct{ w http.ResponseWriter }

func (f sdkFlusher) Write(p []byte) (int, error) {
	n, err := f.w.Write(p)
	return n, errors.Join(err, http.NewResponseController(f.w).Flush())
}

// endSession closes the session of a commit, whether the commit has used its sequence or not.
func (p *sdkProxy) endSession(r *http.Request, body []byte) error {
	var many struct{ Commits []json.RawMessage }
	if json.Unmarshal(body, &many) == nil && len(many.Commits) > 0 {
		r = r.Clone(r.Context())
		r.URL.Path = "/edri.v1.Events/Commit"
		body = many.Commits[0]
	}
	var commit struct {
		Session  string          `json:"session"`
		Sequence int             `json:"sequence"`
		Ops      json.RawMessage `json:"ops"`
	}
	if err := json.Unmarshal(body, &commit); err != nil {
		return err
	}
	commit.Ops = json.RawMessage(`[{"closeSession":{}}]`)
	for range 2 {
		closing, err := json.Marshal(commit)
		if err != nil {
			return err
		}
		response, err := p.send(r, closing)
		if err != nil {
			return err
		}
		response.Body.Close()
		commit.Sequence++
	}
	return nil
}

// sendUntilAvailable is send for a fault that needs the node to execute the request, or to refuse its token.
// During an election the node does neither, so the fault would be used up without its effect.
func (p *sdkProxy) sendUntilAvailable(r *http.Request, body []byte) (*http.Response, error) {
	for {
		response, err := p.send(r, body) // fails once the SDK has given up
		if err != nil || response.Header.Get("Edri-Error-Code") != "unavailable" {
			return response, err
		}
		response.Body.Close()
		time.Sleep(20 * time.Millisecond)
	}
}

func (p *sdkProxy) send(r *http.Request, body []byte) (*http.Response, error) {
	node := p.cluster.Nodes()[0]
	if !node.Running() {
		node = p.cluster.Nodes()[1]
	}
	request, err := http.NewRequestWithContext(r.Context(), r.Method, node.URL()+r.URL.RequestURI(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = r.Header
	return p.nodes.RoundTrip(request)
}

// cutAfter copies lines up to the first that has the text, and breaks the connection.
func cutAfter(w http.ResponseWriter, body io.Reader, text string) {
	for lines := bufio.NewReader(body); ; {
		line, err := lines.ReadString('\n')
		_, _ = io.WriteString(w, line) // the connection breaks anyway
		if err != nil || strings.Contains(line, text) {
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}
	}
}

// cutAfterMessage is cutAfter for the messages of a streaming procedure.
func cutAfterMessage(w http.ResponseWriter, body io.Reader, text string) {
	for body = io.TeeReader(body, sdkFlusher{w}); ; {
		var head [5]byte
		_, _ = io.ReadFull(body, head[:]) // then the message is empty
		message, _ := io.ReadAll(io.LimitReader(body, int64(binary.BigEndian.Uint32(head[1:]))))
		if len(message) == 0 || bytes.Contains(message, []byte(text)) {
			panic(http.ErrAbortHandler)
		}
	}
}
