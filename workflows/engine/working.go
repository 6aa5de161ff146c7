package engine

import "github.com/edri-io/edri/core"

// Working returns a run that can go on without time passing: its code is to be called, a step of
// it is under way, or the leader looks for its earlier events. Paused runs do not count. ok is
// false if all runs rest.
func Working(v *core.View) (r Run, ok bool, err error) {
	for _, kind := range []byte{kindReady, kindLook} {
		if r, ok, err = firstUnpaused(v, kind); ok || err != nil {
			break
		}
	}
	return r, ok, err
}

// firstUnpaused looks at the rows of a kind whose keys begin with a run's number.
func firstUnpaused(v *core.View, kind byte) (Run, bool, error) {
	it := v.Scan(machineName, []byte{kind}, []byte{kind + 1}, false)
	defer it.Close()
	for it.Next() {
		r, err := RunByNumber(v, second(it.Key()[:9]))
		if err != nil || !r.Paused {
			return r, err == nil, err
		}
	}
	return Run{}, false, it.Err()
}
