package zones

import (
	"errors"
	"reflect"
	"sync"
	"time"
	_ "time/tzdata" // zones where the system has none
)

// Age is how long the rules of a zone are used before they are read again: governments
// change them, and systems are updated while nodes run.
const Age = time.Minute

// readZone is a zone with its rules of a time.
type readZone struct {
	zone *time.Location
	at   time.Time
}

// zones keeps those that were read, by their names: there are some hundred.
var zones sync.Map

// ErrUnknown says that there is no zone of the name, or that it is the node's own, which
// differs between nodes.
var ErrUnknown = errors.New("is unknown")

// Load returns a zone. While its rules are the same it is the same *time.Location.
func Load(name string) (*time.Location, error) {
	last, known := zones.Load(name)
	if known && time.Since(last.(readZone).at) < Age {
		return last.(readZone).zone, nil
	}
	zone, err := time.LoadLocation(name)
	switch {
	case err != nil && known: // while its file is replaced
		return last.(readZone).zone, nil
	case err != nil || name == "Local":
		return nil, ErrUnknown
	case known && reflect.DeepEqual(last.(readZone).zone, zone):
		zone = last.(readZone).zone
	}
	zones.Store(name, readZone{zone, time.Now()})
	return zone, nil
}
