package live

import "strings"

// watcher is told of each event of its channels, in their order and perhaps several times. The hub
// holds its lock meanwhile.
type watcher interface {
	changed(e *entry)
}

// index finds the watchers of an event. It looks up each beginning of the path that is as long as
// some channel, so its cost does not depend on the number of watchers.
type index struct {
	watchers map[string]map[watcher]struct{} // by the path of a channel
	lengths  map[int]int                     // how many paths have a length
}

func (x *index) add(w watcher, channels []Channel) {
	for _, c := range channels {
		set := x.watchers[c.path]
		if set == nil {
			set = map[watcher]struct{}{}
			x.watchers[c.path] = set
			x.lengths[len(c.path)]++
		}
		set[w] = struct{}{}
	}
}

func (x *index) remove(w watcher, channels []Channel) {
	for _, c := range channels {
		set, ok := x.watchers[c.path]
		delete(set, w)
		if !ok || len(set) > 0 {
			continue
		}
		delete(x.watchers, c.path)
		x.lengths[len(c.path)]--
		if x.lengths[len(c.path)] == 0 {
			delete(x.lengths, len(c.path))
		}
	}
}

// tell gives an event to its watchers.
func (x *index) tell(e *entry) {
	for n := range x.lengths {
		if n <= len(e.path) {
			tellAll(x.watchers[e.path[:n]], e)
		}
	}
	if !ofBucket(e.path) {
		return
	}
	for path, set := range x.watchers { // few such events come
		if strings.HasPrefix(path, e.path) {
			tellAll(set, e)
		}
	}
}

func tellAll(set map[watcher]struct{}, e *entry) {
	for w := range set {
		w.changed(e)
	}
}
