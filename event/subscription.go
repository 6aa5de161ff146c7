package event

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"
)

// Bounds and defaults of a subscription.
const (
	DefaultAckWait     = 30 * time.Second
	DefaultMaxDeliver  = 10
	DefaultMaxInFlight = 1000
	DefaultMaxPending  = 100_000
	// The defaults of Subscription.MaxHoldAge and Subscription.MaxHoldBytes.
	DefaultMaxHoldAge   = 7 * 24 * time.Hour
	DefaultMaxHoldBytes = 10 << 30
)

// DefaultBackoff returns the waits before the second, third, … attempt.
func DefaultBackoff() []time.Duration {
	return []time.Duration{time.Second, 5 * time.Second, 30 * time.Second, time.Minute, 5 * time.Minute}
}

// Subscription says which events a subscription selects and how it delivers them. A
// zero field is the default.
type Subscription struct {
	Name   string // identifies the subscription in the cluster
	Filter Filter // selects events by their attributes
	// Stream selects the events of one stream. StreamPrefix selects those of all streams with a
	// prefix, such as "account/". An event must match Filter and each of these that is set.
	Stream       string
	StreamPrefix string
	// OrderingKey says where to find an event's ordering key: OrderByPartitionKey, OrderByStream,
	// OrderBySubject or a JSON pointer into the data. Events with the same key are delivered one
	// after the other. There is no order if OrderingKey is empty, or for events without the key.
	OrderingKey string
	// AckWait is how long a member may keep a delivery; 100 ms to 24 h.
	AckWait time.Duration
	// MaxDeliver is the number of attempts before an event goes to the dead letters; 1 to 100.
	MaxDeliver int
	// Backoff are the waits before the second, third, … attempt; the last repeats.
	Backoff []time.Duration
	// MaxInFlight is the maximum number of deliveries that all members have at a time.
	MaxInFlight int
	// MaxPending is how many events at or below the cursor may wait to be done.
	MaxPending int
	// OnDead is the policy for the later events with the same ordering key as a dead letter:
	// OnDeadContinue (the default) or OnDeadHold.
	OnDead string
	// Priority is -100 to 100. Subscriptions with a higher priority are served first.
	Priority int
	// DeadLetterStream gets events about dead letters and lost events; default "dead/" followed by
	// Name.
	DeadLetterStream string
	// MaxHoldAge is the age up to which retention keeps the subscription's unfinished events and
	// dead letters; 1 s to 10 years. If retention removes older ones, an event in DeadLetterStream
	// reports the loss.
	MaxHoldAge time.Duration
	// MaxHoldBytes is like MaxHoldAge, but limits the size of the journal after the event, in whole
	// segments; 1 MiB to 1 PiB. The limit that is reached first applies.
	MaxHoldBytes int64
	Description  string // shown to operators
	// Version is the version of this definition. Raise it with each change. The highest version
	// wins: subscribing with a lower one fails with exists.
	Version uint32
	// Target makes the nodes handle the events themselves. In an update, nil keeps the stored target, and
	// a zero Target removes it. With a signal, OrderingKey defaults to the target's RunID.
	Target *Target
	// Where narrows the selection by a condition such as `data.total > 100`; see client.Query.Where. It
	// cannot have a relative time. The cluster checks its syntax.
	Where string
	// OnLoss says whether it raises an alarm if retention deletes events that the subscription still needs: OnLossAlarm
	// or OnLossAllow. The default is OnLossAlarm. It is empty in a subscription that nobody has defined since an upgrade
	// from 0.7.0 or earlier. There is then an alarm only if MaxHoldAge and MaxHoldBytes have their defaults.
	OnLoss string
}

// Values of Subscription.OrderingKey, besides JSON pointers.
const (
	OrderByPartitionKey = "partitionkey"
	OrderByStream       = "stream"
	OrderBySubject      = "subject"
)

// Values of Subscription.OnDead.
const (
	// OnDeadContinue delivers the later events with the dead letter's ordering key.
	OnDeadContinue = "continue"
	// OnDeadHold holds those events back until the dead letter is redriven and done, or dismissed.
	OnDeadHold = "hold"
)

// Values of Subscription.OnLoss. With both, the loss is recorded until somebody dismisses it.
const (
	// OnLossAlarm raises an alarm for as long as the loss is recorded.
	OnLossAlarm = "alarm"
	// OnLossAllow says that the subscription may lose events.
	OnLossAllow = "allow"
)

// Fields is the table of the fields, each with a pointer to its value in s. Name, Filter and Target
// are not in it, since they have their own formats.
//
// The table defines the checks, the flags, the output of the edri command, the keys in a node's
// configuration file, and their documentation.
func (s *Subscription) Fields() []SubscriptionField {
	return []SubscriptionField{
		textField("stream", &s.Stream, checkSelected("stream"),
			"only events of this stream"),
		textField("stream_prefix", &s.StreamPrefix, checkSelected("stream_prefix"),
			"only events of streams with this prefix, such as account/"),
		textField("where", &s.Where, checkWhere,
			"only events that meet this condition, such as data.total > 100"),
		textField("ordering_key", &s.OrderingKey, checkOrderingKey,
			"deliver events with the same key one at a time, in order; the key is partitionkey, stream, subject, or a JSON pointer into the data"),
		numberField("ack_wait", &s.AckWait, 100*time.Millisecond, 24*time.Hour,
			"how long a member has to acknowledge a delivery"),
		numberField("max_deliver", &s.MaxDeliver, 1, 100,
			"attempts after which an event goes to the dead letters"),
		waitsField("backoff", &s.Backoff, 32, 7*24*time.Hour,
			"delays before the first, second, … retry; the last delay repeats"),
		numberField("max_in_flight", &s.MaxInFlight, 1, 100_000,
			"maximum number of deliveries in flight, for all members together"),
		numberField("max_pending", &s.MaxPending, 1, 1_000_000,
			"maximum number of unfinished (pending) events that the subscription tracks; at this limit, newer events wait"),
		textField("on_dead", &s.OnDead, checkOnDead,
			"after a dead letter, deliver later events with its ordering key (continue) or hold them back (hold)"),
		numberField("max_hold_age", &s.MaxHoldAge, time.Second, 10*365*24*time.Hour,
			"protect a pending event or dead letter from deletion until it is this old"),
		numberField("max_hold_bytes", &s.MaxHoldBytes, 1<<20, 1<<50,
			"protect a pending event or dead letter from deletion until all newer events in the cluster total this size"),
		numberField("priority", &s.Priority, -100, 100,
			"subscriptions with a higher priority are served first"),
		textField("dead_letter_stream", &s.DeadLetterStream, checkDeadLetterStream,
			"stream that gets events about dead letters and lost events; default dead/NAME"),
		textField("description", &s.Description, checkDescription,
			"description of the subscription, at most 8 KiB"),
		numberField("version", &s.Version, 1, math.MaxUint32,
			"version number of these settings; a program that declares a lower version is rejected"),
		textField("on_loss", &s.OnLoss, checkOnLoss,
			"if retention deletes unhandled events, raise an alarm (alarm) or only list the loss (allow); the default is alarm"),
	}
}

// Selects reports whether Stream, StreamPrefix and Filter select an event of a stream. It does not evaluate Where.
func (s *Subscription) Selects(h *Header, stream string) bool {
	return (s.Stream == "" || s.Stream == stream) && strings.HasPrefix(stream, s.StreamPrefix) && s.Filter.Matches(h)
}

// WithDefaults returns the subscription with defaults for zero fields.
func (s Subscription) WithDefaults() Subscription {
	s.AckWait = cmp.Or(s.AckWait, DefaultAckWait)
	s.MaxDeliver = cmp.Or(s.MaxDeliver, DefaultMaxDeliver)
	if len(s.Backoff) == 0 {
		s.Backoff = DefaultBackoff()
	}
	s.MaxInFlight = cmp.Or(s.MaxInFlight, DefaultMaxInFlight)
	s.MaxPending = cmp.Or(s.MaxPending, DefaultMaxPending)
	s.OnDead = cmp.Or(s.OnDead, OnDeadContinue)
	s.MaxHoldAge = cmp.Or(s.MaxHoldAge, DefaultMaxHoldAge)
	s.MaxHoldBytes = cmp.Or(s.MaxHoldBytes, DefaultMaxHoldBytes)
	if s.DeadLetterStream == "" {
		s.DeadLetterStream = "dead/" + s.Name
	}
	if s.Target != nil && s.Target.Signal != "" {
		s.OrderingKey = cmp.Or(s.OrderingKey, s.Target.RunID)
	}
	return s
}

// Normalised returns the subscription with defaults for zero fields, or an *Error with
// code invalid or too_large that names the field.
func (s Subscription) Normalised() (Subscription, error) {
	s = s.WithDefaults()
	if err := CheckName("subscription", s.Name); err != nil {
		return s, err
	}
	if err := s.Filter.Validate(); err != nil {
		return s, err
	}
	if s.Target != nil {
		if err := s.Target.check(); err != nil {
			return s, err
		}
	}
	for _, f := range s.Fields() {
		if err := f.check(); err != nil {
			return s, err
		}
	}
	if s.OnDead == OnDeadHold && s.OrderingKey == "" {
		return s, Errorf(CodeInvalid, "on_dead hold: needs an ordering_key, whose later events are held back")
	}
	return s, nil
}

func checkOnDead(what string) error {
	if what != OnDeadContinue && what != OnDeadHold {
		return Errorf(CodeInvalid, "on_dead %s: is neither %s nor %s", quote(what), OnDeadContinue, OnDeadHold)
	}
	return nil
}

func checkOnLoss(what string) error {
	if what != "" && what != OnLossAlarm && what != OnLossAllow {
		return Errorf(CodeInvalid, "on_loss %s: is neither %s nor %s", quote(what), OnLossAlarm, OnLossAllow)
	}
	return nil
}

func checkDeadLetterStream(name string) error {
	if err := CheckName("dead-letter stream", name); err != nil {
		return err
	}
	// Stored subscriptions are checked too, and may be older than tunnels. Only administrators name such a stream.
	if err := CheckUnreserved(name, ""); err != nil && !strings.HasPrefix(name, TunnelStreamPrefix) {
		return Errorf(CodeInvalid, "dead-letter stream: %v", err)
	}
	return nil
}

func checkSelected(field string) func(string) error {
	return func(name string) error { return CheckText(field, name, MaxStreamBytes) }
}

// checkWhere allows a condition of several lines.
func checkWhere(text string) error {
	for _, space := range []string{"\t", "\r", "\n"} {
		text = strings.ReplaceAll(text, space, " ")
	}
	return CheckText("where", text, 8<<10)
}

func checkDescription(text string) error { return CheckText("description", text, 8<<10) }

func checkOrderingKey(key string) error { return checkKey("ordering key", key) }

// checkKey checks a setting that says where to find a value in an event.
func checkKey(what, key string) error {
	switch key {
	case "", OrderByPartitionKey, OrderByStream, OrderBySubject:
		return nil
	}
	if !strings.HasPrefix(key, "/") || len(key) > MaxNameBytes {
		return Errorf(CodeInvalid, "%s %s: is none of partitionkey, stream, subject, and no JSON pointer into the data such as /customer", what, quote(key))
	}
	if err := CheckText(what, key, MaxNameBytes); err != nil {
		return err
	}
	for rest := key; ; {
		i := strings.IndexByte(rest, '~')
		if i < 0 {
			return nil
		}
		if i+1 == len(rest) || rest[i+1] != '0' && rest[i+1] != '1' {
			return Errorf(CodeInvalid, "%s %s: a ~ in a JSON pointer is written ~0", what, quote(key))
		}
		rest = rest[i+2:]
	}
}

// EffectID joins the parts of an effect id for a delivery that came without an effect key. In a handler,
// call managers.Delivery.EffectID instead: generations and positions repeat at other sites and after a restore.
func EffectID(subscription string, generation uint64, p Position) string {
	return fmt.Sprintf("%s/%d/%d", subscription, generation, p)
}
