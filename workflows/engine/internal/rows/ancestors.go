package rows

import (
	"bytes"
	"cmp"
	"fmt"
	"strconv"
)

// MaxAncestors bounds the size of Details.Ancestors. A deeper run records its parent and the highest ancestors.
const MaxAncestors = 16

// Origin returns the number of the run that began a run's work, before any continue-as-new, retry or reset.
func Origin(r *Run, d *Details) uint64 { return cmp.Or(d.Lineage.Original, r.First, r.Number) }

// SetAncestors records the runs above a new child, so that the child's owner is still known after they are deleted.
func (d *Details) SetAncestors(parent *Run, parents *Details) {
	var list []byte
	count := 1
	for id, origin := range parents.EachAncestor {
		count++
		if count <= MaxAncestors {
			list = fmt.Appendf(list, "%s/%d\n", id, origin) // no id has a control character
		}
	}
	if origin := Origin(parent, parents); list != nil || origin != parent.Number {
		d.Ancestors = fmt.Appendf(list, "%s/%d", parent.ID, origin)
	}
}

// EachAncestor yields the id and the Origin of the runs above a run, the highest first. For a run that began before
// feature.Owners, it yields only the parent's id and number.
func (d *Details) EachAncestor(yield func(id string, origin uint64) bool) {
	list := d.Ancestors
	if len(list) == 0 {
		list = d.Parent
	}
	for name := range bytes.SplitSeq(list, []byte("\n")) {
		id, digits, _ := bytes.CutLast(name, []byte("/"))
		if origin, err := strconv.ParseUint(string(digits), 10, 64); err == nil && !yield(string(id), origin) {
			return
		}
	}
}
