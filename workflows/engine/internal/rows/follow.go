package rows

import "github.com/edri-io/edri/internal/format/wire"

// followField is the number of the field follow, in each message that has it.
const followField = 15

// FollowField decodes the current protobuf field if it is follow, and reports whether it did.
func (t *Target) FollowField(f *wire.Fields) bool {
	if f.Number != followField {
		return false
	}
	f.SetBool(&t.Follow)
	if !t.Follow { // an older node could not decode the field
		f.Failf("follow: is given as false")
	}
	return true
}

// LastSuccessor returns the last run that has taken over from the run t, or else that run itself. It never returns a run
// that only reuses the id. The result belongs to the same workflow as t, so the same permissions apply.
func LastSuccessor(t Target, find func(Target) (*Run, error)) (*Run, error) {
	t.Follow = false
	r, err := IfKnown(find(t))
	if err != nil || r != nil && r.Next == 0 {
		return r, err
	}
	// Try the id's latest run first. A chain may be long, and retention may have deleted its earlier runs.
	first := t.Number
	if r != nil {
		first = r.First
	}
	latest, err := IfKnown(find(Target{ID: t.ID}))
	if err != nil || latest != nil && latest.First == first {
		return latest, err
	}
	if r == nil {
		return nil, NoRun(t)
	}
	for r.Next != 0 {
		next, err := find(Target{ID: t.ID, Number: r.Next})
		if err != nil {
			return nil, err
		}
		if string(next.Type) != string(r.Type) {
			break
		}
		r = next
	}
	return r, nil
}
