package queuerows

// LimitSet is a set of indexes into Limits.
type LimitSet uint64

// Has reports whether the set has a limit.
func (s LimitSet) Has(limit int) bool { return s&(1<<limit) != 0 }

// Add adds a limit to the set.
func (s *LimitSet) Add(limit int) { *s |= 1 << limit }

// Names returns the names of the limits, as in edri.v1.QueueLimits.
func (s LimitSet) Names() (names []string) {
	for i, name := range [LimitCount]string{"at_once", "at_once_per_key", "rate", "rate_per_key", "per", "max_waiting", "alarm_after"} {
		if s.Has(i) {
			names = append(names, name)
		}
	}
	return names
}

// Overridden returns the limits that an operator has set. A row from before feature.DeclaredLimits does not say who
// has set its limits, so all of them count.
func (q *Queue) Overridden() (set LimitSet) {
	if q.hasOverridden {
		return LimitSet(q.overridden)
	}
	for i, value := range q.Limits {
		if value != 0 {
			set.Add(i)
		}
	}
	if set.Has(LimitRate) || set.Has(LimitRatePerKey) {
		set.Add(LimitPer)
	}
	return set
}

// SetOverridden stores which limits an operator has set. It needs feature.DeclaredLimits.
func (q *Queue) SetOverridden(set LimitSet) {
	q.overridden = uint64(set)
	q.hasOverridden = true
}
