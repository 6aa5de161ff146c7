package consensus_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/coretest"
	"github.com/edri-io/edri/event"
)

// ban is a toy state machine: operation 16 takes rights away.
type ban struct{}

func (ban) Name() string               { return "ban" }
func (ban) Ops() (first, last uint32)  { return 16, 16 }
func (ban) Check(uint32, []byte) error { return nil }
func (ban) Apply(tx *core.Tx, _ uint32, _ []byte) ([]byte, error) {
	tx.Forbid(core.Rights)
	return nil, nil
}

// grants allow appends to some streams.
type grants struct {
	edition uint64
	streams []string
}

func (g grants) Everything() bool { return false }
func (g grants) Allows(r core.Right) bool {
	return r.Verb == core.Append && (r.Object == core.Sources || slices.Contains(g.streams, r.Name))
}

// A commit that was checked before rights were taken away is checked again by its node, if nobody
// else can repeat it.
func TestCommitsAreCheckedAgainWhenRightsWereTakenAway(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.tune = func(_ string, cfg *consensus.Config) {
			mux, err := core.NewMux(coretest.Machines(ban{})...)
			if err != nil {
				c.Fatal(err)
			}
			cfg.Machines = mux
		}
		c.startAll()
		c.eventually("all are ready", c.allReady)
		session := c.openSession()
		for _, name := range c.names { // the leader and those that forward to it
			node := c.node(name)
			v := node.View()
			before := v.Editions[core.Rights]
			v.Close()
			if err := node.Propose(t.Context(), 16, nil); err != nil {
				t.Fatal(err)
			}
			// The first answer is from before the change, as if the commit had met it on its way.
			known := []grants{{before, []string{"a", "b"}}, {before + 1, []string{"a"}}}
			submit := func(commits ...*edriv1.Commit) (codes []event.Code) {
				asked := 0
				caller := consensus.Caller{Principal: "token/ann", Grants: func() (consensus.Grants, uint64) {
					asked++
					g := known[min(asked, len(known))-1]
					return g, g.edition
				}}
				return submitAs(t, node, caller, commits...)
			}
			// The commit that is denied at once comes last, since the node then asks for the grants again.
			got := submit(alone(add("a", name+"1")), alone(add("b", name+"2")), in(session, 1, add("a", name+"4")), alone(add("c", name+"3")))
			if want := []event.Code{"", event.CodeDenied, event.CodeUnavailable, event.CodeDenied}; !slices.Equal(got, want) {
				t.Errorf("%s answers %q, want %q", name, got, want)
			}
		}
	})
}

// submitAs submits commits together and returns the codes of their errors.
func submitAs(t *testing.T, node *consensus.Node, caller consensus.Caller, commits ...*edriv1.Commit) []event.Code {
	t.Helper()
	encoded := make([][]byte, len(commits))
	for i, c := range commits {
		var err error
		if encoded[i], err = proto.Marshal(c); err != nil {
			t.Fatal(err)
		}
	}
	type answer struct {
		index int
		code  event.Code
	}
	answers := make(chan answer, len(commits))
	node.SubmitAs(caller, encoded, func(i int, result []byte, err *event.Error) {
		if err == nil {
			err, _ = core.DecodeResultError(result)
		}
		if err == nil {
			answers <- answer{i, ""}
		} else {
			answers <- answer{i, err.Code}
		}
	})
	codes := make([]event.Code, len(commits))
	for range commits {
		a := <-answers
		codes[a.index] = a.code
	}
	return codes
}

// A client may name a thing as soon as any node has acknowledged it.
func TestRightsToNewThingsAreKnownAtEveryNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		body := func(b []byte) ([]byte, error) { return b, nil }
		missing := event.Errorf(event.CodeNotFound, "there is no such thing")
		things := core.StateMachine{Name: "things", Ops: []core.Row{
			core.Op(16, "make", body, nil, func(tx *core.Tx, name []byte) ([]byte, error) {
				tx.Put(name, name)
				return nil, nil
			}),
			core.Op(17, "use", body, func([]byte) error { return nil }, func(*core.Tx, []byte) ([]byte, error) { return nil, nil }).
				NeedsIn(func(v *core.View, name []byte) ([]core.Right, error) {
					if row, err := v.Get("things", name); row == nil || err != nil {
						return nil, cmp.Or(err, error(missing))
					}
					return []core.Right{{Verb: core.Append, Object: core.Streams, Name: "a"}}, nil
				}),
			core.Op(18, "find", body, func([]byte) error { return nil }, func(tx *core.Tx, _ []byte) ([]byte, error) {
				if !tx.Granted().Allows(core.Append, core.Streams, "a") {
					return nil, event.Errorf(event.CodeCheckFailed, "the right is not sealed")
				}
				return nil, nil
			}).NeedsIn(func(v *core.View, name []byte) ([]core.Right, error) {
				r := core.Right{Verb: core.Append, Object: core.Streams, Name: "a", Deferred: true}
				row, err := v.Get("things", name)
				if row == nil {
					r.Name, r.Unseen = "*", true
				}
				return []core.Right{r}, err
			}),
		}}
		c.tune = func(_ string, cfg *consensus.Config) {
			mux, err := core.NewMux(things)
			if err != nil {
				c.Fatal(err)
			}
			cfg.Machines = mux
		}
		c.startAll()
		c.eventually("all are ready", c.allReady)
		caller := consensus.Caller{Principal: "token/ann", Grants: func() (consensus.Grants, uint64) { return grants{0, []string{"a"}}, 0 }}
		use := func(name string, op protowire.Number, thing string) event.Code {
			o := &edriv1.Op{}
			o.ProtoReflect().SetUnknown(protowire.AppendString(protowire.AppendTag(nil, op, protowire.BytesType), thing))
			return submitAs(t, c.node(name), caller, alone(o))[0]
		}
		for i := range 2 * len(c.names) {
			maker, op, thing := c.names[i/2], protowire.Number(17+i%2), fmt.Sprint("thing ", i)
			if err := c.node(maker).Propose(t.Context(), 16, []byte(thing)); err != nil {
				t.Fatal(err)
			}
			for _, name := range c.names {
				if code := use(name, op, thing); code != "" {
					t.Errorf("%s has made it, %s answers %q", maker, name, code)
				}
			}
		}
		if code := use("n1", 17, "nothing"); code != event.CodeNotFound {
			t.Errorf("nothing: %q", code)
		}
		if code := use("n1", 18, "nothing"); code != event.CodeCheckFailed {
			t.Errorf("a right that is not sealed: %q", code)
		}
	})
}
