package driver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
)

// The modes.
const (
	plain  = "plain"
	replay = "replay"
	cut    = "cut"
	kill   = "kill"
)

// Modes are the names of all modes.
var Modes = []string{plain, replay, cut, kill}

// AllRules are the replay rules for which the scenarios are written.
var AllRules = []uint32{replayrules.HashedIDs, replayrules.Newest}

// Config says what to play.
type Config struct {
	Command []string // the program and its arguments
	Modes   []string
	Only    *regexp.Regexp // selects scenarios by name
	// Rules are the replay rules of the runs: one of AllRules.
	Rules uint32
	// Faults is the most plays with a fault, for each scenario and mode; 0: one for each message.
	Faults int
	// Record is a folder for the histories of the mode plain; empty: they are not saved.
	Record string
	// Patience is the real time that the program has for its start, and for each play.
	Patience time.Duration
	// Output gets the program's output, and Logger the node's log.
	Output io.Writer
	Logger *slog.Logger
}

// Result is the verdict on one scenario in one mode.
type Result struct {
	Mode     string `json:"mode"`
	Scenario string `json:"scenario"`
	Plays    int    `json:"plays"`
	Error    string `json:"error,omitempty"` // empty: it passed
}

// StartError says that the node or the program did not start.
type StartError struct {
	error
	Output string // the end of the program's output, with a heading; empty: it wrote nothing
}

// Run plays the scenarios, and calls report with each result. An error says that the suite cannot
// go on, for example because the program does not connect.
func Run(ctx context.Context, cfg Config, report func(Result) error) error {
	all, err := templates()
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(t template) bool { return !cfg.Only.MatchString(t.name) || !t.playsWith(cfg.Rules) })
	if cfg.Only.String() == "" && len(cfg.Modes) < len(Modes) {
		all = slices.DeleteFunc(all, template.isSlow)
	}
	if len(all) == 0 {
		return fmt.Errorf("no scenario matches %q", cfg.Only)
	}
	for _, mode := range cfg.Modes {
		if err := runMode(ctx, cfg, mode, all, report); err != nil {
			return err
		}
	}
	return nil
}

func runMode(ctx context.Context, cfg Config, mode string, all []template, report func(Result) error) (err error) {
	var r *rig
	defer func() { err = errors.Join(err, r.close()) }()
	for i, t := range all {
		if !t.playsIn(mode) {
			continue
		}
		if r == nil {
			if r, err = newRig(ctx, cfg, mode); err != nil {
				return err
			}
		}
		result := Result{Mode: mode, Scenario: t.name}
		var failed error
		result.Plays, failed = r.playAll(ctx, t, i)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if failed != nil { // the next scenario must not suffer from the remains
			result.Error = failed.Error() + r.output.excerpt()
			r, err = nil, r.close()
		}
		if err := errors.Join(err, report(result)); err != nil {
			return err
		}
	}
	return nil
}

// playAll plays a scenario as the mode wants, until a play fails. shift varies the choice of
// messages between scenarios.
func (r *rig) playAll(ctx context.Context, t template, shift int) (plays int, err error) {
	messages, err := r.play(ctx, t, 0)
	if err != nil || r.mode == plain || r.mode == replay {
		return 1, err
	}
	if messages == 0 {
		return 1, errors.New("no message passed the proxy; the program must connect to EDRI_URL")
	}
	plays = 1
	// The number of messages varies. So all of them are done when a play ends before its fault.
	for at := 1; r.cfg.Faults == 0 && err == nil && at <= messages+1; at++ {
		plays++
		var passed int
		if passed, err = r.play(ctx, t, at); passed >= at {
			messages = max(messages, at)
		}
	}
	for _, at := range choose(messages, r.cfg.Faults, shift) {
		if err == nil {
			plays++
			_, err = r.play(ctx, t, at)
		}
	}
	return plays, err
}

// choose returns at most limit numbers from 1 to n, evenly spread.
func choose(n, limit, shift int) (chosen []int) {
	limit = min(limit, n)
	for i := range limit {
		chosen = append(chosen, 1+(shift+i*n/limit)%n)
	}
	slices.Sort(chosen)
	return chosen
}
