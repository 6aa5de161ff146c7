package runwire

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/spans"
)

// Hello returns a worker's first frame, an edri.v1.WorkRequest.
func Hello(w run.Worker) ([]byte, error) {
	hello := &edriv1.WorkRequest{
		Worker: w.Name, Credits: uint32(w.Credits), Rules: w.Rules, FirstRules: w.FirstRules,
		Instance: w.Instance, Resumes: w.Resumes, Sdk: w.SDK,
	}
	for _, of := range w.Workflows {
		hello.Workflows = append(hello.Workflows, &edriv1.WorkflowVersion{Type: of.Type, Version: of.Version})
	}
	for _, h := range w.Held {
		hello.Held = append(hello.Held, &edriv1.HeldRun{Number: h.Number, Advance: h.Advance})
	}
	return proto.Marshal(hello)
}

// WorkerOf returns the worker that a first frame describes. It is the inverse of Hello.
func WorkerOf(m *edriv1.WorkRequest) run.Worker {
	w := run.Worker{Name: m.Worker, Credits: int(min(m.Credits, 1<<20)), Rules: m.Rules, FirstRules: m.FirstRules, Instance: m.Instance, Resumes: m.Resumes, SDK: m.Sdk}
	for _, v := range m.Workflows {
		w.Workflows = append(w.Workflows, run.Workflow{Type: v.Type, Version: v.Version})
	}
	for _, h := range m.Held {
		w.Held = append(w.Held, run.Held{Number: h.Number, Advance: h.Advance})
	}
	return w
}

// EncodeReply returns a worker's reply as fields of an edri.v1.WorkRequest.
func EncodeReply(r run.Reply) ([]byte, error) {
	m := &edriv1.WorkRequest{Credits: uint32(r.Credits)}
	if l := r.Load; l != nil {
		m.Load = &edriv1.WorkLoad{Steps: uint32(l.Steps), Assigned: l.Assigned, Slots: uint32(l.Slots)}
	}
	if r.Release != nil {
		m.Released = []uint64{r.Release.Number}
	}
	if r.Ask != nil {
		m.Asked = []uint64{r.Ask.Number}
	}
	if a := r.Answer; a != nil {
		failure, err := ErrorText(a.Err)
		if err != nil {
			return nil, err
		}
		m.Answers = []*edriv1.QueryAnswer{{Id: a.ID, Result: string(a.Result), Error: failure}}
	}
	b, err := proto.Marshal(m)
	if err != nil || r.Advance == nil {
		return b, err
	}
	advance, err := EncodeAdvance(r.Advance)
	return wire.AppendMessage(slices.Grow(b, len(advance)+8), 5, advance), err
}

// EncodeAdvance encodes one commit of a run's progress, with a step's effects, as an edri.v1.Advancing.
func EncodeAdvance(a *run.Advance) ([]byte, error) {
	m, err := advanceMessage(a)
	if err != nil {
		return nil, err
	}
	encoded, err := proto.Marshal(m)
	if err != nil {
		return nil, err
	}
	body := wire.AppendMessage(make([]byte, 0, len(encoded)+8), 1, encoded)
	effects, err := EncodeEffects(&a.Effects)
	if err != nil {
		return nil, err
	}
	for _, op := range effects {
		// EncodeEffects returns each operation as the field Commit.ops. Encode it again as Advancing.effects.
		f := wire.Walk(spans.Carry(op, spans.Context{Parent: a.TraceParent, State: a.TraceState}, spans.Context{}))
		for f.Next() {
			if b, ok := f.Bytes(7); ok {
				body = wire.AppendMessage(body, 2, b)
			}
		}
	}
	// Check the size here. A node would refuse a larger commit, and would not even read a much larger message.
	if limit := event.DefaultLimits().Commit; len(body) > limit {
		return nil, event.TooLarge("commit in bytes", int64(len(body)), int64(limit))
	}
	return body, nil
}
