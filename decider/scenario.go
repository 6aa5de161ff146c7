package decider

// Scenario is the past of an aggregate in a unit test.
type Scenario[S, C, E any] struct {
	decider *Decider[S, C, E]
	past    []E
}

// Given begins a test that needs no node:
//
//	events, err := accounts.Given(Deposited{5000}).When(Withdraw{2000})
func (d *Decider[S, C, E]) Given(events ...E) Scenario[S, C, E] { return Scenario[S, C, E]{d, events} }

// When returns the events of a command, or the error of Decide. It also fails if an event or a snapshot could not
// be stored.
func (s Scenario[S, C, E]) When(command C) ([]E, error) {
	d := s.decider
	a, err := s.load()
	if err != nil {
		return nil, err
	}
	decided, events, err := d.decide(a.State, command)
	if err != nil {
		return nil, unwrapRefusal(err)
	}
	if a, err = s.load(); err != nil { // Decide may have changed the first state, and its events may refer to it
		return nil, err
	}
	err = d.add(a, request[C]{}, events)
	if err == nil && d.Snapshots != "" {
		_, err = d.encodeSnapshot(a)
	}
	return decided, err
}

func (s Scenario[S, C, E]) load() (*aggregate[S], error) {
	a, err := s.decider.newAggregate("test")
	if err != nil {
		return nil, err
	}
	past, err := s.decider.encodeAll(s.past)
	if err != nil {
		return nil, err
	}
	return a, s.decider.add(a, request[C]{}, past)
}
