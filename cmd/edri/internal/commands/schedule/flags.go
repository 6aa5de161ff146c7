package schedule

import (
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// timesFlags are the flags that say when a schedule fires.
type timesFlags struct {
	spec           client.ScheduleSpec
	at, start, end string
}

func (f *timesFlags) register(cmd *cobra.Command) {
	flags, s := cmd.Flags(), &f.spec
	flags.StringVar(&s.Cron, "cron", "", "cron expression: five fields, six with seconds first, or a shortcut such as @daily")
	flagvalue.DurationVar(flags, &s.Every, "every", 0, "fire at this interval, at least 1s")
	flags.StringVar(&f.at, "at", "", "fire once: at a time such as 2026-12-18 10:00 (in --zone unless it has an offset), or after a duration such as 1d")
	flags.StringVar(&s.Zone, "zone", "", "IANA time zone, such as Europe/Berlin, for --cron, exclusions and times without an offset; default UTC")
	flags.StringArrayVar(&s.ExcludeDates, "exclude-dates", nil, "day or days to skip, such as 2026-12-24 or 2026-12-24/2026-12-31; may be repeated")
	flags.StringArrayVar(&s.ExcludeCron, "exclude-cron", nil, "cron expression for times to skip; may be repeated")
	flags.StringVar(&f.start, "start", "", "do not fire before this time, in the format of --at")
	flags.StringVar(&f.end, "end", "", "do not fire after this time, in the format of --at; a date needs a time")
	cmd.MarkFlagsMutuallyExclusive("cron", "every", "at")
}

// given reports whether the flags say when.
func (f *timesFlags) given() bool { return f.spec.Cron != "" || f.spec.Every != 0 || f.at != "" }

// change sets the fields of a spec whose flags were given.
func (f *timesFlags) change(cmd *cobra.Command, s *client.ScheduleSpec) error {
	changed := cmd.Flags().Changed
	if changed("cron") || changed("every") || changed("at") {
		s.Cron, s.Every, s.At = f.spec.Cron, f.spec.Every, time.Time{}
	}
	if changed("zone") {
		s.Zone = f.spec.Zone
	}
	if changed("exclude-dates") {
		s.ExcludeDates = unlessEmpty(f.spec.ExcludeDates)
	}
	if changed("exclude-cron") {
		s.ExcludeCron = unlessEmpty(f.spec.ExcludeCron)
	}
	if err := flagvalue.CheckUpperBound("end", f.end); err != nil {
		return err
	}
	now := time.Now()
	for _, t := range []struct {
		flag, text string
		dst        *time.Time
	}{{"at", f.at, &s.At}, {"start", f.start, &s.Start}, {"end", f.end, &s.End}} {
		if !changed(t.flag) {
			continue
		}
		var err error
		if *t.dst, err = flagvalue.ParseAheadIn(t.flag, t.text, now, s.Zone); err != nil {
			return err
		}
	}
	return nil
}

// unlessEmpty is a list, none where its only text is empty: so a flag takes a list away.
func unlessEmpty(list []string) []string {
	if len(list) == 1 && list[0] == "" {
		return nil
	}
	return list
}

// scheduleSource is where the events of schedules come from that name no source.
const scheduleSource = "/edri/schedules"

// scheduleFlags are the flags that make up a schedule.
type scheduleFlags struct {
	timesFlags
	payload.EventFlags
	keysFlags
	runFlags
	overlap, catchUp string
	request          bool
	within           time.Duration
}

func (f *scheduleFlags) register(cmd *cobra.Command) {
	f.timesFlags.register(cmd)
	f.EventFlags.Register(cmd)
	f.keysFlags.register(cmd)
	f.runFlags.register(cmd)
	flags, s := cmd.Flags(), &f.spec
	_ = flags.MarkHidden("id") // each fire has its own
	flags.Lookup("type").Usage = "type of the event"
	flags.Lookup("source").DefValue = scheduleSource // the cluster's, if none is given
	flagvalue.DurationVar(flags, &s.Jitter, "jitter", 0, "delay each action by up to this duration; the same schedule and time always get the same delay")
	flags.Uint64Var(&s.Limit, "limit", 0, "stop after firing this many times; 0 for no limit")
	flags.BoolVar(&f.request, "request", false, "send a request instead of appending an event")
	flagvalue.DurationVar(flags, &f.within, "within", client.DefaultRequestTimeout, "how long to wait for the response to a request")
	flags.StringVar(&f.overlap, "overlap", explain.OverlapText(client.OverlapDefault), "policy if the previous request or run has not ended: skip, buffer-one, buffer-all, cancel-other or allow")
	flags.StringVar(&f.catchUp, "catch-up", client.CatchUpLast.String(), "which missed actions (over 10s late, such as after an outage) still run: none, last or all")
	flags.IntVar(&s.CatchUpCap, "catch-up-cap", 0, "with --catch-up all, fire only this many of the latest missed times; default 100")
	flagvalue.DurationVar(flags, &s.CatchUpWindow, "catch-up-window", 0, "skip missed times older than this; 0 for no limit")
	flags.StringVar(&s.Description, "description", "", "description of the schedule")
	_ = cmd.RegisterFlagCompletionFunc("overlap", cobra.FixedCompletions([]string{"skip", "buffer-one", "buffer-all", "cancel-other", "allow"}, cobra.ShellCompDirectiveNoFileComp)) // the flag is there
	_ = cmd.RegisterFlagCompletionFunc("catch-up", cobra.FixedCompletions([]string{"none", "last", "all"}, cobra.ShellCompDirectiveNoFileComp))                                      // the flag is there
}

// change sets the fields of a spec, old or new, whose flags were given.
func (f *scheduleFlags) change(a *app.App, cmd *cobra.Command, s *client.ScheduleSpec) error {
	if err := f.timesFlags.change(cmd, s); err != nil {
		return err
	}
	changed := cmd.Flags().Changed
	for flag, set := range map[string]func(){
		"jitter":          func() { s.Jitter = f.spec.Jitter },
		"limit":           func() { s.Limit = f.spec.Limit },
		"catch-up-cap":    func() { s.CatchUpCap = f.spec.CatchUpCap },
		"catch-up-window": func() { s.CatchUpWindow = f.spec.CatchUpWindow },
		"description":     func() { s.Description = f.spec.Description },
	} {
		if changed(flag) {
			set()
		}
	}
	var err error
	if changed("overlap") {
		if s.Overlap, err = client.ParseOverlap(f.overlap); err != nil {
			return badFlag(err)
		}
	}
	if changed("catch-up") {
		if s.CatchUp, err = client.ParseCatchUp(f.catchUp); err != nil {
			return badFlag(err)
		}
	}
	if err := f.changeAction(a, cmd, &s.Action); err != nil {
		return err
	}
	return checkUsed(cmd, s)
}

// checkUsed refuses a flag that has no effect beside the others.
func checkUsed(cmd *cobra.Command, s *client.ScheduleSpec) error {
	for _, x := range []struct {
		flag, of string
		used     bool
	}{
		{"within", "--request", s.Action.Request},
		{"catch-up-cap", "--catch-up all", s.CatchUp == client.CatchUpAll},
		{"catch-up-window", "--catch-up last and all", s.CatchUp != client.CatchUpNone},
	} {
		if cmd.Flags().Changed(x.flag) && !x.used {
			return cli.Usagef("--%s would have no effect: it applies only to %s", x.flag, x.of)
		}
	}
	return nil
}

// badFlag is the usage error of a value that the client refuses; its message begins with the
// flag's name.
func badFlag(err error) error {
	if refused, ok := errors.AsType[*event.Error](err); ok {
		return cli.Usagef("--%s", refused.Message)
	}
	return cli.Usagef("%w", err)
}

// ofEvents are the flags that describe an action that has an event.
var ofEvents = []string{
	"type", "stream", "subject", "source", "data", "data-file", "content-type", "extension", "correlation", "request", "within",
}

func (f *scheduleFlags) changeAction(a *app.App, cmd *cobra.Command, action *client.ScheduleAction) error {
	changed := cmd.Flags().Changed
	if changed("id") {
		return cli.Usagef("--id is not allowed: the schedule gives each event a new id")
	}
	event := ""
	for _, flag := range ofEvents {
		if changed(flag) {
			event = flag
			break
		}
	}
	keys, err := f.keysFlags.parse(a, cmd)
	if err != nil {
		return err
	}
	old := action.Start
	if keys != nil || event != "" {
		old = nil
	}
	start, err := f.runFlags.parse(a, cmd, old)
	switch {
	case err != nil:
		return err
	case start != nil && (keys != nil || event != ""):
		return cli.Usagef("--start-workflow cannot be combined with flags for events or keys")
	case start != nil:
		*action = client.ScheduleAction{Start: start}
		return f.changePriority(cmd, start)
	case changed("priority") && (keys != nil || event != ""):
		return f.changePriority(cmd, nil)
	case keys != nil && event != "":
		return cli.Usagef("--%s applies to events, but this schedule changes keys", event)
	case keys != nil:
		*action = client.ScheduleAction{Keys: keys}
		return nil
	case event == "":
		return f.changePriority(cmd, action.Start)
	}
	action.Keys, action.Start = nil, nil
	if changed("stream") {
		action.Stream = f.Stream
	}
	if changed("request") {
		action.Request = f.request
	}
	switch {
	case !action.Request:
		action.Timeout = 0
	case changed("within") || action.Timeout == 0:
		action.Timeout = f.within
	}
	return changeEvent(a, cmd, f.EventFlags, &action.Event)
}

// changeEvent sets the fields of an event whose flags were given.
func changeEvent(a *app.App, cmd *cobra.Command, f payload.EventFlags, e *event.Event) error {
	changed := cmd.Flags().Changed
	for _, x := range []struct {
		flag, text string
		dst        *string
	}{
		{"type", f.Event.Type, &e.Type}, {"subject", f.Event.Subject, &e.Subject},
		{"source", f.Event.Source, &e.Source}, {"content-type", f.Event.DataContentType, &e.DataContentType},
	} {
		if changed(x.flag) {
			*x.dst = x.text
		}
	}
	if e.Type == "" {
		return cli.Usagef("--type is required")
	}
	if e.Extensions == nil {
		e.Extensions = map[string]event.Value{}
	}
	if err := f.AddExtensions(e); err != nil {
		return err
	}
	f.HasData = changed("data")
	if !f.HasData && !changed("data-file") {
		return nil
	}
	data, err := payload.ReadData(a, f)
	if err != nil {
		return err
	}
	e.Data, e.DataContentType, err = payload.TypedData(data, f.Event.DataContentType)
	return err
}

// runFlags are the flags that describe a run that is started.
type runFlags struct {
	workflow, id, input string
	priority            int
}

func (f *runFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.workflow, "start-workflow", "", "start a run of this workflow instead of appending an event; --overlap applies until the run ends")
	flags.StringVar(&f.id, "run-id", "", "fixed id for the runs, so that only one is open at a time; default the schedule's name and a unique suffix")
	flags.StringVar(&f.input, "input", "", "input of the runs: JSON, @FILE, or - for standard input")
	flags.IntVar(&f.priority, "priority", 0, "priority of the runs in queues, from 1, the highest, to 5; default 3")
}

// parse returns the run that the flags describe, nil if they were not given. The run keeps the other settings of old,
// which may be nil.
func (f *runFlags) parse(a *app.App, cmd *cobra.Command, old *workflows.Start) (*workflows.Start, error) {
	changed := cmd.Flags().Changed
	start := workflows.Start{Type: f.workflow}
	switch {
	case f.workflow == "" && !changed("run-id") && !changed("input"):
		return nil, nil
	case old != nil && (f.workflow == "" || f.workflow == old.Type):
		start = *old
	case old != nil && (len(old.Input) > 0 && !changed("input") || old.ID != "" && !changed("run-id")):
		return nil, cli.Usagef("the schedule's input or run id was meant for the workflow %s; give --input and --run-id again, or '' for none", old.Type)
	case old != nil:
		start = *old
		start.Type, start.Version = f.workflow, 0
	case f.workflow == "" && (f.id != "" || f.input != ""):
		return nil, cli.Usagef("--run-id and --input need --start-workflow")
	case f.workflow == "":
		return nil, nil
	}
	if changed("run-id") {
		start.ID = f.id
	}
	var err error
	if changed("input") {
		start.Input, err = payload.JSONFrom(a, "input", f.input)
	}
	return &start, err
}

// changePriority sets the priority of a schedule's runs if its flag was given. start is nil if it starts none.
func (f *runFlags) changePriority(cmd *cobra.Command, start *workflows.Start) error {
	switch {
	case !cmd.Flags().Changed("priority"):
		return nil
	case start == nil:
		return cli.Usagef("--priority needs --start-workflow")
	}
	start.Priority = f.priority
	return flagvalue.CheckPriority(f.priority)
}

// keysFlags are the flags that describe a change of keys.
type keysFlags struct {
	bucket, file string
	puts         []string
}

func (f *keysFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flagvalue.RegisterBucket(flags, &f.bucket)
	flags.StringArrayVar(&f.puts, "put", nil, "set a key, as KEY=VALUE, instead of appending an event; may be repeated")
	flags.StringVar(&f.file, "txn", "", `execute the transaction in this file, as for "edri kv txn", instead of appending an event; - for standard input`)
	cmd.MarkFlagsMutuallyExclusive("put", "txn")
}

// parse returns the transaction that the flags describe, nil for none.
func (f *keysFlags) parse(a *app.App, cmd *cobra.Command) (*client.KeyTxn, error) {
	changed := cmd.Flags().Changed
	switch {
	case changed("txn"):
		text, err := payload.TransactionText(a, []string{f.file})
		if err != nil {
			return nil, err
		}
		t, err := payload.ParseTransaction(text, f.bucket)
		return &t, err
	case changed("put"):
		t := &client.KeyTxn{}
		for _, put := range f.puts {
			key, value, ok := strings.Cut(put, "=")
			if !ok || key == "" {
				return nil, cli.Usagef("--put %q: must be KEY=VALUE", put)
			}
			t.Then = append(t.Then, client.PutKey(f.bucket, key, []byte(value), client.PutOptions{}))
		}
		return t, nil
	case changed("bucket"):
		return nil, cli.Usagef("--bucket needs --put or --txn")
	}
	return nil, nil
}
