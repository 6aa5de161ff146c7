package check

// A schema that looks at a value may hand the same value to others: by a reference, by allOf and
// the like. If that comes back to the first schema, no data can be checked. If it goes on for
// long, each value costs much. A circle always goes through the target of a reference.

// loops has for how many schemas each schema hands a value on; open while that is measured.
type loops map[*node]int

const open = -1

// checkLoops returns an error if the targets of references hand a value on in a circle, or to
// more than maxInPlace others.
func checkLoops(targets []*node) error {
	l := loops{}
	for _, target := range targets {
		n, err := l.length(target)
		if err != nil {
			return err
		}
		if n > maxInPlace {
			return faultf(target.place(), "hands a value on through %d schemas, at most %d are allowed", n, maxInPlace)
		}
	}
	return nil
}

func (l loops) length(n *node) (int, error) {
	if known := l[n]; known == open {
		return 0, faultf(n.place(), "refers to itself for the same value, without an end")
	} else if known > 0 {
		return known, nil
	}
	l[n] = open
	longest := 0
	for _, sub := range n.inPlace() {
		length, err := l.length(sub)
		if err != nil {
			return 0, err
		}
		longest = max(longest, length)
	}
	l[n] = longest + 1
	return longest + 1, nil
}

// inPlace returns the schemas to which a schema hands its own value.
func (n *node) inPlace() (subs []*node) {
	if n.target != nil {
		subs = append(subs, n.target)
	}
	for _, word := range n.constraints {
		if keywords[word].inPlace {
			subs = append(subs, n.subs[word]...)
		}
	}
	return subs
}
