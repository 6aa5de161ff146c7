package managers

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/effect"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// An SDK speaks the worker protocol on its socket to a host (docs/internals/host-protocol.md). Each of its subscriptions
// has a manager with one instance, which has no process. The ids of an instance's deliveries leave its index
// as the remainder, so that an answer needs no other address.

// hostGrace is how long a stopping host goes on with the lines that an SDK has written to its tunnels.
const hostGrace = 300 * time.Millisecond

// errDeclined says that an SDK had no free thread for a delivery.
var errDeclined = errors.New("the worker has declined the delivery")

// socketMembers are the instances of one socket, by the index of their subscriptions.
type socketMembers struct {
	instances []*instance
	epochs    []event.Epoch // in which the worker has defined the subscriptions; zero: it has not said
	lose      context.CancelFunc
	// abandoned ends soon after the host has begun to stop. The tunnels then go to other hosts.
	abandoned context.Context
	abandon   context.CancelFunc
}

// JoinForeign returns the members of a worker in another language. It is for edri's own host: programs use New.
func JoinForeign(socket foreign.Socket) (foreign.Members[Cluster], error) {
	members := new(socketMembers)
	var alive context.Context
	alive, members.lose = context.WithCancel(context.Background()) // ended by Lose
	members.abandoned, members.abandon = context.WithCancel(context.Background())
	for n, s := range socket.Subscriptions {
		var epoch event.Epoch
		i, err := newSocketInstance(&socket, s)
		if err == nil && s.Epoch != "" {
			epoch, err = event.ParseEpoch(s.Epoch)
		}
		if err != nil {
			members.lose()
			return nil, event.Errorf(event.CodeInvalid, "subscription %.200q: %s", s.Name, event.AsError(err).Message)
		}
		i.alive, i.reading = alive, alive
		i.lastID, i.idStep = uint64(n), uint64(len(socket.Subscriptions))
		members.instances = append(members.instances, i)
		members.epochs = append(members.epochs, epoch)
	}
	return members, nil
}

func newSocketInstance(socket *foreign.Socket, s foreign.Subscription) (*instance, error) {
	hello := workerHello{Protocol: protocolVersion, Concurrency: s.Concurrency, Tunnels: s.Tunnels, Answers: s.Answers}
	if err := hello.check(); err != nil {
		return nil, err
	}
	m, err := New(s.Name, Config{
		Subscription: event.Subscription{Version: s.Version}, Existing: true, Tunnels: s.Tunnels,
		Timeout: s.TimeoutMs.Duration(), Grace: socket.Grace, Member: socket.Member, Logger: socket.Logger,
	})
	if err != nil {
		return nil, err
	}
	p := newPool(m, Process{Command: []string{"socket"}, Instances: 1}, nil)
	p.socket = socket
	i := newInstance(p, 0)
	i.tunnels = make(map[uint64]*workerTunnel) // so late answers are ignored, see isPastLocked
	close(i.hello)
	p.greeted(i, max(1, s.Concurrency), s.Tunnels, s.Answers)
	return i, nil
}

// Run implements foreign.Members.
func (s *socketMembers) Run(ctx context.Context, index int, c Cluster) error {
	p := s.instances[index].pool
	p.mu.Lock()
	p.keys, _ = c.(KeyReader)
	p.mu.Unlock()
	r := &run{Manager: p.manager, pools: []*pool{p}, rest: p}
	end := r.serving.begin(ctx, r.cfg.Grace)
	defer context.AfterFunc(s.abandoned, func() { r.serving.stop(errStopping) })()
	defer end()
	return r.ended(ctx, r.consume(ctx, c, s.epochs[index]))
}

// Take implements foreign.Members.
func (s *socketMembers) Take(line []byte) error {
	m, err := decodeMessage(line)
	if err != nil {
		return err
	}
	return s.instances[m.id()%uint64(len(s.instances))].accept(m, len(line)+1)
}

// Fail implements foreign.Members.
func (s *socketMembers) Fail(id uint64, why error, retry bool) bool {
	i := s.instances[id%uint64(len(s.instances))]
	i.mu.Lock()
	isTunnel := i.tunnels[id] != nil
	i.mu.Unlock()
	if isTunnel { // the handler of any other delivery has returned
		_ = i.send(hostMessage{Abort: &abortMessage{ID: id}}) // the connection may have ended
	}
	end := &workerEnd{ID: id, Reason: why.Error()}
	if retry {
		return i.answer(workerMessage{Nak: end}) == nil
	}
	return i.answer(workerMessage{Park: end}) == nil
}

// Progress implements foreign.Members.
func (s *socketMembers) Progress(id uint64) bool {
	restart, ok := s.instances[id%uint64(len(s.instances))].uploads.Load(id)
	if ok {
		restart.(func())()
	}
	return ok
}

// id returns the id of a message that has one.
func (m *workerMessage) id() uint64 {
	for _, end := range []*workerEnd{m.Nak, m.Park, m.Skip} {
		if end != nil {
			return end.ID
		}
	}
	switch {
	case m.Ack != nil:
		return m.Ack.ID
	case m.Get != nil:
		return m.Get.ID
	}
	id, _ := m.tunnelID()
	return id
}

// Lose implements foreign.Members.
func (s *socketMembers) Lose(why error) {
	s.lose()
	if isHostStopping(why) {
		time.AfterFunc(hostGrace, s.abandon)
	}
	for _, i := range s.instances {
		i.pool.retire(i)
		i.drainTunnels()
		i.mu.Lock()
		i.failLocked(why)
		i.mu.Unlock()
	}
}

// isHostStopping reports whether the reason of Lose is the host's own. No handler has failed then.
func isHostStopping(why error) bool { return errors.As(why, new(foreign.HostStopped)) }

// deliverOnSocket is deliver for an SDK, which can be told to give up a single delivery.
func (i *instance) deliverOnSocket(ctx context.Context, d *Delivery) (Effects, error) {
	socket := i.pool.socket
	id, answers, err := i.expect(d.Attempt)
	if err != nil {
		return Effects{}, err
	}
	socket.Keep(len(d.Data))
	defer socket.Keep(-len(d.Data))
	m := newDeliver(id, d, timeLeft(ctx))
	m.Deliver.Subscription = i.pool.subscription
	m.Deliver.MayDecline = d.IsRecorded() // an unrecorded request cannot wait in the subscription
	if d.EffectKey != "" {
		m.Deliver.Generation = d.Generation
	}
	if restart := foreign.Progress(ctx); restart != nil {
		m.Deliver.Progress = true
		i.uploads.Store(id, restart)
		defer i.uploads.Delete(id)
	}
	_ = i.send(m) // if the connection has ended, Lose answers
	var a answer
	select {
	case a = <-answers:
	case <-ctx.Done():
		i.mu.Lock()
		delete(i.pending, id)
		i.mu.Unlock()
		if i.alive.Err() == nil {
			_ = i.send(hostMessage{Abort: &abortMessage{ID: id}})
		}
		return Effects{}, fmt.Errorf("the handler did not answer: %w", ctx.Err())
	}
	switch {
	case a.err != nil:
		return Effects{}, a.err
	case a.ack.Ops == nil:
		return a.ack.effects(origin{source: i.pool.source, delivery: d})
	case len(a.ack.Append)+len(a.ack.Put)+len(a.ack.Delete)+len(a.ack.Start)+len(a.ack.Signal)+len(a.ack.Respond) > 0 || a.ack.HTTP != nil:
		return Effects{}, errors.New("the ack has ops and other effects; give only one of the two")
	}
	ops, err := socket.EncodeOps(withEventKey(a.ack.Ops, d))
	return effect.Encoded(ops), err
}

// withEventKey corrects the default ids of the events in an SDK's operations, which the SDK has made of the effect id.
// An event's data cannot match, since it is a JSON string whose quotes are escaped.
func withEventKey(ops []byte, d *Delivery) []byte {
	if d.EventKey == "" {
		return ops
	}
	return bytes.ReplaceAll(ops, []byte(`"id":"`+d.EffectKey+"/"), []byte(`"id":"`+d.EventKey+"/"))
}

// DecodeForeignEffects returns the effects of a step in another language. It is for package workflows, not for programs.
// The events have no id unless the SDK gave one, and the source by default.
func DecodeForeignEffects(r *foreign.Result, source string) (Effects, error) {
	var a workerAck
	if err := errors.Join(decodeList(r.Append, &a.Append), decodeList(r.Put, &a.Put), decodeList(r.Delete, &a.Delete),
		decodeList(r.Start, &a.Start), decodeList(r.Signal, &a.Signal)); err != nil {
		return Effects{}, err
	}
	return a.tunnelEffects(origin{source: source, delivery: &Delivery{}})
}

func decodeList[T any](array json.RawMessage, into *[]T) error {
	if len(array) == 0 {
		return nil
	}
	return (*foreign.List[T])(into).UnmarshalJSON(array)
}
