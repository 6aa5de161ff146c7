package shared

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/edri-io/edri/core"
)

// Alarms holds the faults that need an operator. An alarm is logged when it begins and when it ends, and the node's
// status shows it in between.
type Alarms struct {
	logger *slog.Logger

	mu     sync.Mutex
	active map[string]core.PrivateAlarm // by alarm key; anyone may read an alarm whose Object field is empty
}

func newAlarms(logger *slog.Logger) *Alarms {
	return &Alarms{logger: logger, active: map[string]core.PrivateAlarm{}}
}

// Raise begins an alarm, or updates its description.
func (a *Alarms) Raise(subject, what string) {
	a.RaisePrivate(subject, core.PrivateAlarm{Text: what})
}

// RaisePrivate is like Raise, but a caller may need a permission to read the alarm.
func (a *Alarms) RaisePrivate(subject string, alarm core.PrivateAlarm) {
	a.mu.Lock()
	_, holds := a.active[subject]
	a.active[subject] = alarm
	a.mu.Unlock()
	if !holds {
		a.logger.Error("alarm", "subject", subject, "alarm", cmp.Or(alarm.Logged, alarm.Text))
	}
}

// Set raises an alarm, or clears it if the text is empty.
func (a *Alarms) Set(subject, text string) {
	if text == "" {
		a.Clear(subject)
		return
	}
	a.Raise(subject, text)
}

// Clear ends an alarm, if it is active.
func (a *Alarms) Clear(subject string) {
	a.mu.Lock()
	_, held := a.active[subject]
	delete(a.active, subject)
	a.mu.Unlock()
	if held {
		a.logger.Info("alarm is over", "subject", subject)
	}
}

// ClearOthers ends all alarms whose keys begin with the given prefix (kind). Alarms whose keys are in the given list
// stay active.
func (a *Alarms) ClearOthers(kind string, keep []string) {
	a.mu.Lock()
	var over []string
	for subject := range a.active {
		if strings.HasPrefix(subject, kind) && !slices.Contains(keep, subject) {
			over = append(over, subject)
		}
	}
	a.mu.Unlock()
	for _, subject := range over {
		a.Clear(subject)
	}
}

// List returns the texts of all alarms, sorted by the alarms' keys. The second result has the alarms that a caller
// needs a permission to read, keyed by their index in the first result.
func (a *Alarms) List() (texts []string, private map[int]core.PrivateAlarm) {
	a.mu.Lock()
	defer a.mu.Unlock()
	texts, private = make([]string, len(a.active)), map[int]core.PrivateAlarm{}
	for i, subject := range slices.Sorted(maps.Keys(a.active)) {
		alarm := a.active[subject]
		texts[i] = alarm.Text
		if alarm.Object != "" {
			private[i] = alarm
		}
	}
	return texts, private
}
