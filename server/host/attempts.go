package host

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows"
)

// A key names an attempt for all hosts:
//
//	TIME/RUN/SEQ/ATTEMPT/VERSION/CALL@EPOCH/WORKFLOW
//
// EPOCH is the cluster's whole epoch: after a restore, the numbers of runs mean other runs.
// CALL is the name of the connection and the attempt's id there.
//
// TIME is the first four bytes of the epoch, which two epochs of the same minute share. It is there because
// hosts of the previous release need it, and attempts move between both kinds of hosts during an upgrade.
// Their keys lack @EPOCH.

const (
	maxKey = 2048
	// maxDetails is more than the runner keeps of a heartbeat.
	maxDetails = 64 << 10
)

// claim is an attempt that the SDK has from another host.
type claim struct {
	key      string
	workflow workflows.Workflow
	seq      uint64
	attempt  int
	// It had run for age at the hello, and still ran then unless the time is zero.
	age time.Duration
	at  time.Time
}

func keyPrefix(epoch event.Epoch) string { return hex.EncodeToString(epoch[:4]) + "/" }

// takeHeld takes the attempts of the hello. The SDK forgets those that cannot be continued here.
func (c *conn) takeHeld() {
	held := c.hello.Held
	c.hello.Held = nil
	c.mu.Lock()
	defer c.mu.Unlock()
	c.takesHeld = false
	for _, h := range held {
		number, cl, ok := parseKey(h.Key, c.epoch)
		known := func(w foreign.Workflow) bool { return w.Name == cl.workflow.Type && w.Version == cl.workflow.Version }
		if !ok || !slices.ContainsFunc(c.hello.Workflows, known) {
			c.forget(h.Key, true)
			continue
		}
		cl.age = max(0, h.AgeMs.Duration())
		if !h.Done {
			cl.at = time.Now()
		}
		c.held[number] = append(c.held[number], cl)
	}
}

// parseKey reads a key, and reports false unless it belongs to the epoch.
func parseKey(key string, epoch event.Epoch) (run uint64, cl claim, ok bool) {
	rest, ok := strings.CutPrefix(key, keyPrefix(epoch))
	parts := strings.SplitN(rest, "/", 6)
	if !ok || len(key) > maxKey || len(parts) != 6 {
		return 0, cl, false
	}
	if _, of, named := strings.Cut(parts[4], "@"); named && of != hex.EncodeToString(epoch[:]) {
		return 0, cl, false
	}
	var numbers [4]uint64
	for i := range numbers {
		var err error
		if numbers[i], err = strconv.ParseUint(parts[i], 10, 64); err != nil {
			return 0, cl, false
		}
	}
	of := workflows.Workflow{Type: parts[5], Version: uint32(numbers[3])}
	return numbers[0], claim{key: key, workflow: of, seq: numbers[1], attempt: int(numbers[2])}, true
}

// forget lets the SDK discard an attempt. If it may still run, that is urgent.
func (c *conn) forget(key string, runs bool) {
	c.sendLater("forget", struct {
		Key string `json:"key"`
	}{key})
	if runs {
		c.flush()
	}
}

// releaseLocked is for a run that the runner does not get, or no longer has.
func (c *conn) releaseLocked(number uint64) {
	for _, cl := range c.held[number] {
		c.forget(cl.key, true)
	}
	delete(c.held, number)
	if in := c.inboxes[number]; in != nil {
		c.budget.inboxes.Add(int64(-in.bytes))
		delete(c.inboxes, number)
	}
}

// heldRun has the attempts of a held run.
type heldRun struct {
	c        *conn
	number   uint64
	id       string
	workflow workflows.Workflow

	// Under c.mu.
	claims []claim
	kept   map[*foreign.Attempt]*call // by the SDK
	offer  offer
	closed bool
}

// call is an attempt that the SDK keeps.
type call struct {
	key     string
	attempt *foreign.Attempt
	result  chan *foreign.Result // has room for it
	offer   offer

	// Under conn.mu. The sizes are in the budget.
	done, forgotten     bool
	details, resultSize int
}

// Hold implements foreign.Worker.
func (c *conn) Hold(number uint64, id, workflow string, version uint32) foreign.Run {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := &heldRun{c: c, number: number, id: id, workflow: workflows.Workflow{Type: workflow, Version: version}, claims: c.held[number]}
	delete(c.held, number)
	c.unclaimed += len(r.claims)
	return r
}

// Fits implements foreign.Run. Runs that were assigned together may take the budget far beyond its half.
func (r *heldRun) Fits() bool {
	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	return len(r.claims) > 0 || r.c.budget.kept.Load() <= r.c.host.limit()*5/8
}

// Starts implements foreign.Run.
func (r *heldRun) Starts() *foreign.Starts { return &r.c.host.starts }

// Claim implements foreign.Run.
func (r *heldRun) Claim(a *foreign.Attempt) (age time.Duration, ok bool) {
	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	best := -1
	for i, cl := range r.claims {
		// In a long history, several attempts have one number. At most the last still runs.
		if cl.seq == a.Seq && cl.attempt == a.Number && cl.workflow == r.workflow && (best < 0 || r.claims[best].at.IsZero()) {
			best = i
		}
	}
	if best < 0 {
		return 0, false
	}
	cl := r.claims[best]
	r.claims = slices.Delete(r.claims, best, best+1)
	r.c.unclaimed--
	r.keepLocked(a, cl.key)
	if !cl.at.IsZero() {
		cl.age += time.Since(cl.at)
	}
	return cl.age, true
}

func (r *heldRun) keepLocked(a *foreign.Attempt, key string) *call {
	if r.kept == nil {
		r.kept = map[*foreign.Attempt]*call{}
	}
	k := &call{key: key, attempt: a, result: make(chan *foreign.Result, 1)}
	r.kept[a] = k
	r.c.attempts++
	r.c.gate.Join() // A move waits for the result's commit, because a stopping runner does not follow a new leader.
	return k
}

// ForgetUnclaimed implements foreign.Run.
func (r *heldRun) ForgetUnclaimed() {
	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	for _, cl := range r.claims {
		r.c.forget(cl.key, true)
	}
	r.c.unclaimed -= len(r.claims)
	r.claims = nil
}

type stepMessage struct {
	ID        uint64          `json:"id"`
	Key       string          `json:"key"`
	Name      string          `json:"name"`
	Attempt   int             `json:"attempt"`
	EffectID  string          `json:"effectId"`
	Run       string          `json:"run"`
	Workflow  string          `json:"workflow"`
	Input     json.RawMessage `json:"input,omitempty"`
	Heartbeat json.RawMessage `json:"heartbeat,omitempty"`
	Attach    bool            `json:"attach,omitempty"`
	Rules     uint32          `json:"rules,omitempty"`
	Defaults  string          `json:"defaults,omitempty"`
	CutOffMs  int64           `json:"cutOffMs,omitempty"`

	MaxAttempts int    `json:"maxAttempts"`
	TraceParent string `json:"traceparent,omitempty"`
	TraceState  string `json:"tracestate,omitempty"`

	Origin runoutput.Origin `json:"origin"`
	Ref    uint64           `json:"ref,omitempty"`
	Memo   json.RawMessage  `json:"memo,omitempty"`
	Early  offer            `json:"early,omitzero"`
}

// Attempt implements foreign.Run.
func (r *heldRun) Attempt(ctx context.Context, a *foreign.Attempt) (*foreign.Result, error) {
	c := r.c
	c.out.awaitRoom()
	id, k := r.begin(ctx, a)
	if a.Sent != nil {
		a.Sent()
	}
	for ended := ctx.Done(); k != nil; {
		select {
		case result := <-k.result:
			return result, nil
		case <-c.life.Done():
			k = nil
		case <-ended:
			ended = nil
			reason := a.Why()
			c.send("cancel", struct {
				ID     uint64 `json:"id"`
				Reason string `json:"reason"`
			}{id, reason})
			if reason == foreign.Gone {
				r.Forget(a)
			}
		}
	}
	<-ctx.Done() // the attempt has not failed: the runner is about to give it up
	return nil, ctx.Err()
}

// begin sends the message step. It returns no call if the attempt is over already.
func (r *heldRun) begin(ctx context.Context, a *foreign.Attempt) (id uint64, k *call) {
	c := r.c
	c.mu.Lock()
	defer c.mu.Unlock() // so that no forget overtakes the message
	k, attach := r.kept[a]
	if r.closed || a.Forgotten || !attach && ctx.Err() != nil {
		return 0, nil
	}
	c.last++
	id = c.last
	if !attach {
		k = r.keepLocked(a, fmt.Sprintf("%s%d/%d/%d/%d/%s%d@%x/%s", keyPrefix(c.epoch), r.number, a.Seq, a.Number, r.workflow.Version, c.name, id, c.epoch[:], r.workflow.Type))
		k.offer = r.offerLocked(a)
	}
	c.calls[id] = k
	c.send("step", &stepMessage{
		ID: id, Key: k.key, Name: a.Name, Attempt: a.Number, EffectID: a.EffectID, Run: r.id, Workflow: r.workflow.Type,
		Input: a.Input, Ref: a.Ref, Memo: a.Memo, Heartbeat: a.Heartbeat, Attach: attach, Rules: a.Rules,
		Defaults: replayrules.DefaultsOf(a.Rules), CutOffMs: a.CutOff.Milliseconds(),
		MaxAttempts: a.MaxAttempts, TraceParent: a.TraceParent, TraceState: a.TraceState, Origin: a.Origin, Early: k.offer,
	})
	return id, k
}

// result takes the end of an attempt, and reports whether it has been waited for.
func (c *conn) result(result *foreign.Result, size int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	k := c.calls[result.ID]
	if k == nil {
		return false
	}
	delete(c.calls, result.ID)
	k.done = true
	if result.EarlyUs != 0 {
		c.playedEarlyLocked(k, result.EarlyUs)
	}
	if !k.forgotten {
		k.resultSize = size
	}
	c.keep(k.resultSize - k.details)
	k.result <- result
	return true
}

func (c *conn) beat(b *beat) {
	if len(b.Details) > maxDetails {
		c.refuseBeat(b.ID, workflows.ErrorTooLarge, fmt.Sprintf("%d bytes are more than %d", len(b.Details), maxDetails))
		return
	}
	c.mu.Lock()
	k := c.calls[b.ID]
	if k != nil && len(b.Details) > 0 {
		c.keep(len(b.Details) - k.details)
		k.details = len(b.Details)
	}
	c.mu.Unlock()
	if k != nil {
		k.attempt.Beat(b.Details)
	}
}

// refuseBeat stops the attempt whose heartbeat has details that cannot be recorded.
func (c *conn) refuseBeat(id uint64, errorType, why string) {
	c.mu.Lock()
	k := c.calls[id]
	c.mu.Unlock()
	if k != nil {
		k.attempt.RefuseBeat(&foreign.Error{Type: errorType, Message: "details of a heartbeat: " + why, Final: true})
	}
}

// Forget implements foreign.Run.
func (r *heldRun) Forget(a *foreign.Attempt) {
	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	r.forgetLocked(a)
}

func (r *heldRun) forgetLocked(a *foreign.Attempt) {
	a.Forgotten = true
	if k := r.kept[a]; k != nil {
		delete(r.kept, a)
		r.c.attempts--
		r.c.gate.Leave()
		k.forgotten = true
		r.c.keep(-k.resultSize)
		r.c.forget(k.key, !k.done)
	}
}

// Close implements foreign.Run.
func (r *heldRun) Close() {
	r.ForgetUnclaimed()
	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	r.closed = true
	for a := range r.kept {
		r.forgetLocked(a)
	}
	r.c.releaseLocked(r.number)
}
