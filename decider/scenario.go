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
	a, err := d.newAggregate("test")
	if err != nil {
		return nil, err
	}
	if err := d.add(a, commandID{}, s.past); err != nil {
		return nil, err
	}
	events, err := d.decide(a, commandID{}, command)
	if err == nil && d.Snapshots != "" {
		_, err = d.encodeSnapshot(a)
	}
	return events, unwrapRefusal(err)
}
