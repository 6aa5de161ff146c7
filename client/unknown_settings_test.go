package client_test

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// newSetting is a field that no message of this version has.
var newSetting = protowire.AppendString(protowire.AppendTag(nil, 900, protowire.BytesType), "chosen by an operator")

// newerNode adds newSetting to the settings that a node shows, and counts the requests that bring it back.
// The node behind it refuses those.
type newerNode struct {
	http.RoundTripper
	kept atomic.Int32
}

func (n *newerNode) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.TeeReader(r.Body, n), r.Body}
	r.GetBody = nil
	response, err := n.RoundTripper.RoundTrip(r)
	if err != nil || response.StatusCode != http.StatusOK {
		return response, err
	}
	var subscription edriv1.Subscription
	var bucket edriv1.Bucket
	var schedule edriv1.Schedule
	answer := map[string]proto.Message{
		"edri.v1.Subscriptions/Get": &subscription, "edri.v1.Keys/GetBucket": &bucket, "edri.v1.Schedules/Get": &schedule,
	}[r.URL.Path[1:]]
	if answer == nil {
		return response, nil
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	if err := proto.Unmarshal(body, answer); err != nil {
		return nil, err
	}
	for _, settings := range []proto.Message{subscription.Config, bucket.Config, schedule.GetSpec().GetAction().GetAppend()} {
		if m := settings.ProtoReflect(); m.IsValid() {
			m.SetUnknown(newSetting)
		}
	}
	body, err = proto.Marshal(answer)
	changed := *response
	changed.Body, changed.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return &changed, err
}

func (n *newerNode) Write(request []byte) (int, error) {
	n.kept.Add(int32(bytes.Count(request, newSetting)))
	return len(request), nil
}

func TestSettingsOfANewerNodeAreSentBack(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	newer := &newerNode{RoundTripper: &http.Transport{Protocols: protocols}}
	c, err := client.New(client.Config{Servers: []string{node(t)}, HTTPClient: &http.Client{Transport: newer}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, s := t.Context(), event.Subscription{Name: "s"}
	spec := client.ScheduleSpec{Every: time.Hour, Action: client.ScheduleAction{Event: event.Event{Type: "tick"}}}
	if _, err := c.EnsureSubscription(ctx, s, managers.Start{}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.EnsureBucket(ctx, "b", client.BucketConfig{}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.CreateSchedule(ctx, "t", spec); err != nil {
		t.Fatal(err)
	}
	for name, call := range map[string]func(){
		"Subscribe":          func() { c.Subscribe(ctx, s, managers.Start{}) },
		"EnsureSubscription": func() { c.EnsureSubscription(ctx, s, managers.Start{}) },
		"UpdateSubscription": func() { c.UpdateSubscription(ctx, s, false) },
		"EnsureBucket":       func() { c.EnsureBucket(ctx, "b", client.BucketConfig{}) },
		"UpdateBucket":       func() { c.UpdateBucket(ctx, "b", client.BucketConfig{}) },
		"UpdateSchedule":     func() { c.UpdateSchedule(ctx, "t", 0, spec) },
	} {
		if call(); newer.kept.Swap(0) == 0 {
			t.Errorf("%s dropped the setting", name)
		}
	}
}

func TestSubscribeLogsTheSettingsThatItReplaces(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	var log bytes.Buffer
	c, err := client.New(client.Config{Servers: []string{node(t)}, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, step := range []struct {
		onDead  string
		version uint32
		want    string
	}{
		{event.OnDeadHold, 0, ""},
		{event.OnDeadHold, 0, ""},
		{"", 0, "setting=on_dead was=hold now=continue"},
		{event.OnDeadHold, 1, ""},
	} {
		log.Reset()
		s := event.Subscription{Name: "s", OrderingKey: event.OrderByStream, OnDead: step.onDead, Version: step.version}
		if err := c.Subscribe(t.Context(), s, managers.Start{}); err != nil {
			t.Fatal(err)
		}
		if got := log.String(); !strings.Contains(got, step.want) || step.want == "" && got != "" {
			t.Errorf("%+v: got the log %q", step, got)
		}
	}
}
