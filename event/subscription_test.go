package event_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

func TestSubscriptionHasDefaults(t *testing.T) {
	t.Parallel()
	got, err := event.Subscription{Name: "billing"}.Normalised()
	if err != nil {
		t.Fatal(err)
	}
	if got.AckWait != 30*time.Second || got.MaxDeliver != 10 || got.MaxInFlight != 1000 || got.MaxPending != 100_000 ||
		got.MaxHoldAge != 168*time.Hour || got.MaxHoldBytes != 10<<30 || got.DeadLetterStream != "dead/billing" || len(got.Backoff) == 0 {
		t.Errorf("got %+v", got)
	}
}

func TestSubscriptionNamesTheFieldThatIsWrong(t *testing.T) {
	t.Parallel()
	for want, s := range map[string]event.Subscription{
		"subscription":       {},
		"dead-letter stream": {Name: "a", DeadLetterStream: "x\x00"},
		`dead-letter stream: invalid: stream "kv/b"`: {Name: "a", DeadLetterStream: "kv/b"},
		"filter":         {Name: "a", Filter: event.Filter{Exact: map[string]string{}}},
		"ordering key":   {Name: "a", OrderingKey: "color"},
		"written ~0":     {Name: "a", OrderingKey: "/a~2"},
		"ack_wait":       {Name: "a", AckWait: time.Millisecond},
		"backoff":        {Name: "a", Backoff: []time.Duration{-1}},
		"max_deliver":    {Name: "a", MaxDeliver: 101},
		"max_in_flight":  {Name: "a", MaxInFlight: -1},
		"max_pending":    {Name: "a", MaxPending: 2_000_000},
		"max_hold_age":   {Name: "a", MaxHoldAge: time.Millisecond},
		"max_hold_bytes": {Name: "a", MaxHoldBytes: 1},
		"priority":       {Name: "a", Priority: 101},
		"description":    {Name: "a", Description: strings.Repeat("x", 8<<10+1)},
	} {
		_, err := s.Normalised()
		if code := event.CodeOf(err); code != event.CodeInvalid && code != event.CodeTooLarge || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error about %s", err, want)
		}
	}
	for _, key := range []string{"", "partitionkey", "stream", "subject", "/order/id", "/a~1b/~0"} {
		if _, err := (event.Subscription{Name: "a", OrderingKey: key}).Normalised(); err != nil {
			t.Errorf("ordering key %q: %v", key, err)
		}
	}
}

// A field without a row has no check, no flag and no key, and is not shown.
func TestEveryFieldOfASubscriptionHasARow(t *testing.T) {
	t.Parallel()
	var s event.Subscription
	rows := s.Fields()
	v := reflect.ValueOf(&s).Elem()
	for i := range v.NumField() {
		field := v.Type().Field(i)
		if field.Name == "Name" || field.Name == "Filter" || field.Name == "Target" {
			continue
		}
		pointer := v.Field(i).Addr().Interface()
		at := slices.IndexFunc(rows, func(row event.SubscriptionField) bool { return row.Value == pointer })
		if at < 0 {
			t.Errorf("%s has no row in Subscription.Fields", field.Name)
			continue
		}
		if got := strings.ReplaceAll(rows[at].Name, "_", ""); got != strings.ToLower(field.Name) || rows[at].Doc == "" {
			t.Errorf("the row of %s is named %s and described as %q", field.Name, rows[at].Name, rows[at].Doc)
		}
		rows = slices.Delete(rows, at, at+1)
	}
	for _, row := range rows {
		t.Errorf("%s is not the row of a field, or a second one", row.Name)
	}
}

// Who adds a field to the schema alone, or names it otherwise there, fails here.
func TestTheSchemaHasTheFieldsOfASubscription(t *testing.T) {
	t.Parallel()
	want := []string{"filter", "target"}
	for _, row := range new(event.Subscription).Fields() {
		want = append(want, row.Name)
	}
	var got []string
	fields := new(edriv1.SubscriptionConfig).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		got = append(got, string(fields.Get(i).Name()))
	}
	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("edri.v1.SubscriptionConfig has the fields\n%q, and Subscription.Fields has\n%q", got, want)
	}
}

func TestBoundsOfASubscriptionAreNamed(t *testing.T) {
	t.Parallel()
	const year = 365 * 24 * time.Hour
	for want, s := range map[string]event.Subscription{
		"invalid: ack_wait 99ms is not within 100ms and 24h0m0s":                {AckWait: 99 * time.Millisecond},
		"invalid: ack_wait 24h0m1s is not within 100ms and 24h0m0s":             {AckWait: 24*time.Hour + time.Second},
		"invalid: max_deliver -1 is not within 1 and 100":                       {MaxDeliver: -1},
		"invalid: max_deliver 101 is not within 1 and 100":                      {MaxDeliver: 101},
		"invalid: backoff -1ns is not within 0s and 168h0m0s":                   {Backoff: []time.Duration{1, -1}},
		"invalid: backoff 169h0m0s is not within 0s and 168h0m0s":               {Backoff: []time.Duration{169 * time.Hour}},
		"too_large: waits of a backoff: 33 is more than 32":                     {Backoff: make([]time.Duration, 33)},
		"invalid: max_in_flight 100001 is not within 1 and 100000":              {MaxInFlight: 100_001},
		"invalid: max_pending 1000001 is not within 1 and 1000000":              {MaxPending: 1_000_001},
		"invalid: max_hold_age 1ms is not within 1s and 87600h0m0s":             {MaxHoldAge: time.Millisecond},
		"invalid: max_hold_age 87600h0m0.000000001s is not within 1s and 87600": {MaxHoldAge: 10*year + 1},
		"invalid: max_hold_bytes 1 is not within 1048576 and 1125899906842624":  {MaxHoldBytes: 1},
		"invalid: priority -101 is not within -100 and 100":                     {Priority: -101},
		"too_large: description in bytes: 8193 is more than 8192":               {Description: strings.Repeat("x", 8193)},
	} {
		s.Name = "a"
		if _, err := s.Normalised(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got  %v\nwant %s", err, want)
		}
	}
	for _, s := range []event.Subscription{
		{AckWait: 100 * time.Millisecond, MaxDeliver: 1, Backoff: make([]time.Duration, 32), MaxInFlight: 1, MaxPending: 1,
			MaxHoldAge: time.Second, MaxHoldBytes: 1 << 20, Priority: -100, Version: 1},
		{AckWait: 24 * time.Hour, MaxDeliver: 100, Backoff: []time.Duration{7 * 24 * time.Hour}, MaxInFlight: 100_000, MaxPending: 1_000_000,
			MaxHoldAge: 10 * year, MaxHoldBytes: 1 << 50, Priority: 100, Version: 1<<32 - 1, Description: strings.Repeat("x", 8192)},
	} {
		s.Name = "a"
		if _, err := s.Normalised(); err != nil {
			t.Errorf("at its bounds: %v", err)
		}
	}
}
