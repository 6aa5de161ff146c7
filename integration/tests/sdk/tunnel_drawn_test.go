package sdk_test

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

// A program in each language plays drawn conversations over kept tunnels, as their caller and as their handler. The
// judge knows nothing of marks and frames. It compares what the caller has in the end with what the handler has committed.

var (
	firstConversation = flag.Uint64("tunnels.seed", 1, "the first seed of the drawn conversations")
	conversations     = flag.Uint64("tunnels.seeds", 60, "how many conversations are drawn")
)

// conversation is the data of an opening event. The caller sends the numbers from 0 as its messages.
type conversation struct {
	Name     string `json:"name"` // also the stream of the handler's effects
	Messages int    `json:"messages"`
	Greets   bool   `json:"greets"`
	// Caller is "restarts" (with a callback), "plain" (without), "leaves" or "aborts".
	Caller   string        `json:"caller"`
	Attempts []attemptPlan `json:"attempts"` // the last one repeats
}

type attemptPlan struct {
	// Ahead is how many further messages the handler receives before it handles one. Names: its commits name theirs.
	Ahead int  `json:"ahead"`
	Names bool `json:"names"`
	// Swallows: the handler returns without an error if it may not commit.
	Swallows bool `json:"swallows"`
	// FailsAt counts the handler's calls. It fails before that call, or never if this is 0.
	FailsAt int          `json:"failsAt"`
	Answers []answerPlan `json:"answers"` // by message
}

// answerPlan has the replies that go before the commit, and those that go with it.
type answerPlan struct {
	Before []string `json:"before"`
	With   []string `json:"with"`
}

// heard is what a caller has seen. Each item is a message, or the count of a restart.
type heard struct {
	ID    event.Position `json:"id"`
	Items []any          `json:"items"`
	Error string         `json:"error"`
}

// handled is the data of the event that a handler commits for a message.
type handled struct {
	Message int      `json:"message"`
	Words   []string `json:"words"`
}

func drawConversation(seed uint64) conversation {
	r := rand.New(rand.NewPCG(seed, 0))
	callers := []string{"restarts", "restarts", "restarts", "plain", "plain", "leaves", "aborts"}
	c := conversation{Name: fmt.Sprint("seed", seed), Messages: 1 + r.IntN(4), Greets: r.IntN(2) == 0, Caller: callers[r.IntN(len(callers))]}
	drawWords := func(message int) []string {
		words := []string{}
		for range r.IntN(5) {
			words = append(words, fmt.Sprint([]string{"yes", "no"}[r.IntN(2)], message))
		}
		return words
	}
	words, varies := make([][]string, c.Messages), r.IntN(4) > 0
	for n := range 2 + r.IntN(5) {
		a := attemptPlan{Ahead: max(r.IntN(5)-2, 0), FailsAt: 2 + r.IntN(7)}
		a.Names, a.Swallows = r.IntN(3) > 0, r.IntN(2) == 0
		for m := range words {
			if n == 0 || varies {
				words[m] = drawWords(m)
			}
			cut := min(r.IntN(7), len(words[m]))
			a.Answers = append(a.Answers, answerPlan{words[m][:cut], words[m][cut:]})
		}
		c.Attempts = append(c.Attempts, a)
	}
	last := &c.Attempts[len(c.Attempts)-1]
	last.FailsAt, last.Names = 0, last.Names || last.Ahead > 0
	return c
}

func (c conversation) varies() bool {
	return slices.ContainsFunc(c.Attempts, func(a attemptPlan) bool {
		return !slices.EqualFunc(a.Answers, c.Attempts[0].Answers, func(a, b answerPlan) bool {
			return slices.Equal(slices.Concat(a.Before, a.With), slices.Concat(b.Before, b.With))
		})
	})
}

// judge returns what is wrong with the outcome of a conversation.
func (c conversation) judge(h heard, effects []handled, outcome error) error {
	if c.Caller == "aborts" && event.CodeOf(outcome) == event.CodeBroken {
		return nil
	}
	if outcome != nil || c.Caller == "aborts" {
		return fmt.Errorf("the tunnel's outcome is %v", outcome)
	}
	var want, got []string
	if c.Greets {
		want = append(want, "hello")
	}
	for i, e := range effects {
		if e.Message != i {
			return fmt.Errorf("the effects are not one for each message: %v", effects)
		}
		want = append(want, e.Words...)
	}
	if len(effects) != c.Messages {
		return fmt.Errorf("the effects are not one for each message: %v", effects)
	}
	restarted := strings.Contains(h.Error, "starts again") && c.Caller != "restarts"
	if h.Error != "" && !restarted {
		return fmt.Errorf("the caller has failed: %s", h.Error)
	}
	for _, item := range h.Items {
		if count, ok := item.(float64); ok {
			got, restarted = got[:max(len(got)-int(count), 0)], true
		} else {
			got = append(got, item.(string))
		}
	}
	switch {
	case restarted && !c.varies():
		return fmt.Errorf("the same answer has started again: %v", h.Items)
	case h.Error == "" && c.Caller != "leaves" && !slices.Equal(got, want):
		return fmt.Errorf("the caller has %q from %v, but the committed answers are %q", got, h.Items, want)
	}
	return nil
}

// traps are conversations in which a retry or a close could mix two answers or lose a message.
func traps() []conversation {
	says := func(text string) []answerPlan { return []answerPlan{{strings.Fields(text), []string{}}} }
	silent := slices.Repeat(says(""), 2)
	return []conversation{
		{Name: "varies", Messages: 1, Caller: "restarts", Attempts: []attemptPlan{
			{FailsAt: 4, Answers: says("you may take both")}, {Answers: says("do not take both")},
		}},
		{Name: "ahead", Messages: 2, Caller: "plain", Attempts: []attemptPlan{
			{Ahead: 1, FailsAt: 4, Answers: silent}, {Answers: silent},
		}},
		{Name: "leaves", Messages: 2, Caller: "leaves", Attempts: []attemptPlan{{Answers: silent}}},
		{Name: "repeats", Messages: 2, Caller: "plain", Attempts: []attemptPlan{
			{FailsAt: 4, Answers: []answerPlan{{[]string{}, []string{"a"}}, {[]string{"b"}, []string{"c"}}}},
			{Answers: []answerPlan{{[]string{}, []string{"a"}}, {[]string{"b"}, []string{"c"}}}},
		}},
	}
}

// player plays conversations in the subscription and type with a name.
type player func(t *testing.T, url, name string, list []conversation) []heard

// playConversations judges a language.
func playConversations(t *testing.T, play player) {
	url := harness.Start(t, 1).URLs()[0]
	c := harness.Connect(t, url)
	list := traps()
	for n := range *conversations {
		list = append(list, drawConversation(*firstConversation+n))
	}
	ctx, restarts, refusals := harness.Within(t, time.Minute), 0, 0
	for i, h := range play(t, url, "chat", list) {
		effects, outcome := outcomeOfConversation(t, ctx, c, h.ID, list[i].Name)
		if err := list[i].judge(h, effects, outcome); err != nil {
			t.Errorf("%s: %v\n%+v", list[i].Name, err, list[i])
		}
		if slices.ContainsFunc(h.Items, func(item any) bool { _, ok := item.(float64); return ok }) {
			restarts++
		}
		if h.Error != "" {
			refusals++
		}
	}
	t.Logf("of %d callers, %d took a restart, and %d got an error instead", len(list), restarts, refusals)
}

func outcomeOfConversation(t *testing.T, ctx context.Context, c *client.Client, id event.Position, stream string) (effects []handled, _ error) {
	info, err := c.TunnelInfo(ctx, id)
	harness.Must(t, err)
	if info.State != "ended" {
		return nil, fmt.Errorf("it is still %s", info.State)
	}
	for e, err := range c.Read(ctx, client.Query{Stream: stream}) {
		harness.Must(t, err)
		effects = append(effects, handled{})
		harness.Must(t, json.Unmarshal(e.Data, &effects[len(effects)-1]))
	}
	return effects, info.Err
}

// playWith returns the player for a program that reads conversations and prints what its callers have heard. The program
// serves the tunnels until its standard input ends.
func playWith(command func(t *testing.T) *exec.Cmd) player {
	return func(t *testing.T, url, name string, list []conversation) (all []heard) {
		cmd := command(t)
		var logged bytes.Buffer
		cmd.Args, cmd.Env, cmd.Stderr = append(cmd.Args, name), append(cmd.Env, "EDRI_URL="+url), &logged
		in, err := cmd.StdinPipe()
		harness.Must(t, err)
		out, err := cmd.StdoutPipe()
		harness.Must(t, err)
		harness.Must(t, cmd.Start())
		defer func() {
			_ = in.Close()
			if err := cmd.Wait(); err != nil || len(all) != len(list) {
				t.Errorf("the program has played %d of %d conversations: %v\n%s", len(all), len(list), err, &logged)
			}
		}()
		harness.Must(t, json.NewEncoder(in).Encode(list))
		harness.Must(t, json.NewDecoder(out).Decode(&all))
		awaitEndOfTunnels(t, url)
		return all
	}
}

func awaitEndOfTunnels(t *testing.T, url string) {
	c, err := client.New(client.Config{Servers: []string{url}})
	harness.Must(t, err)
	defer c.Close()
	ctx := harness.Within(t, time.Minute)
	harness.WaitUntil(t, ctx, func() bool {
		for range c.Tunnels(ctx, false) {
			return false
		}
		return true
	})
}

func TestDrawnConversationsInGo(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	playConversations(t, playInGo)
}

func TestDrawnConversationsInPython(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	env := append(os.Environ(), harness.PythonEnv(t)...)
	playConversations(t, playWith(func(t *testing.T) *exec.Cmd {
		cmd := exec.CommandContext(harness.Within(t, 2*time.Minute), "python3", harness.PythonSDK(t, "tests", "conversations.py"))
		cmd.Env = env
		return cmd
	}))
}

func playsDrawnConversations(t *testing.T, sdk harness.TypeScriptSDK) {
	playConversations(t, playWith(func(t *testing.T) *exec.Cmd { return sdk.Command(t, "node", "test/conversations.mjs") }))
}
