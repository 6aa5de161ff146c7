package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/server/servertest"
)

// sampleFields sets each field to a value that no other field has, and returns the values as
// people write them, by flag.
func sampleFields(t *testing.T, s *event.Subscription) map[string]string {
	t.Helper()
	texts := map[string]string{}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	for i, f := range s.Fields() {
		text := fmt.Sprint(f.Max - int64(i)) // a number
		switch f.Value.(type) {
		case *string:
			switch f.Name {
			case "on_dead":
				text = event.OnDeadHold
			case "on_loss":
				text = event.OnLossAllow
			case "where":
				text = "data.total = 100"
			default:
				text = "/" + f.Name // a JSON pointer too, as the ordering key needs
			}
		case *int64:
			text = fmt.Sprint(20+i, "MiB")
		case *time.Duration:
			text = fmt.Sprint(20+i, "m")
		case *[]time.Duration:
			text = fmt.Sprintf("%ds,%dm", i+1, i+2)
		}
		flagvalue.FieldVar(flags, f)
		if err := flags.Set(f.Flag(), text); err != nil {
			t.Fatal(err)
		}
		texts[f.Flag()] = text
	}
	return texts
}

// edri runs the command line and returns its output.
func edri(t *testing.T, args ...string) string {
	t.Helper()
	var out, errs bytes.Buffer
	code := run(t.Context(), args, func(string) (string, bool) { return "", false }, strings.NewReader(""), &out, &errs)
	if code != 0 {
		t.Fatalf("edri %q: exit code %d: %s", args, code, &errs)
	}
	return out.String()
}

// Whoever adds a field to api and client only in one direction, or not at all, fails here.
func TestEveryFieldOfASubscriptionIsSetByItsFlagAndShown(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	url := servertest.Node(t, nil)
	c, err := client.New(client.Config{Servers: []string{url}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	want := event.Subscription{Name: "created"}
	create := []string{"--server", url, "subscriptions", "create", want.Name}
	update := []string{"--server", url, "subscriptions", "update", "updated"}
	for flag, text := range sampleFields(t, &want) {
		create = append(create, "--"+flag, text)
		update = append(update, "--"+flag, text)
	}
	edri(t, create...)
	edri(t, "--server", url, "subscriptions", "create", "updated")
	edri(t, update...)
	for _, want.Name = range []string{"created", "updated"} {
		got, err := c.Subscription(t.Context(), want.Name, client.Linearizable)
		if err != nil || !reflect.DeepEqual(got.Subscription, want) {
			t.Errorf("got  %+v, %v\nwant %+v", got.Subscription, err, want)
		}
	}
	text := edri(t, "--server", url, "subscriptions", "show", "created")
	var members map[string]json.RawMessage
	if err := json.Unmarshal([]byte(edri(t, "--server", url, "subscriptions", "show", "created", "-o", "jsonl")), &members); err != nil {
		t.Fatal(err)
	}
	for _, f := range want.Fields() {
		if value := explain.FieldText(f); !regexp.MustCompile(`(?m)^[a-z ]+  (.+, )?` + regexp.QuoteMeta(value) + `(, .+)?$`).MatchString(text) {
			t.Errorf("%s %s is not shown in\n%s", f.Name, value, text)
		}
		if want, err := json.Marshal(output.FieldJSON(f)); err != nil || !bytes.Equal(members[f.Name], want) {
			t.Errorf("%s is %s in JSON, want %s, %v", f.Name, members[f.Name], want, err)
		}
	}
}

func TestEveryFieldOfASubscriptionIsReadFromANodesFile(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	want := event.Subscription{Name: "orders"}
	file := "node-id: n1\ndata-dir: n1\npeers: n1=127.0.0.1:7421\nworkers:\n- name: orders\n  filter: {}\n  command: [x]\n"
	for key, text := range sampleFields(t, &want) {
		file += "  " + key + ": " + text + "\n"
	}
	for range 2 { // as it was written, and as --print-config writes it
		path := filepath.Join(t.TempDir(), "edri.yaml")
		if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
			t.Fatal(err)
		}
		e, err := config.Load(config.Sources{File: path})
		if err != nil {
			t.Fatalf("%v, of\n%s", err, file)
		}
		if len(e.Workers) != 1 || !reflect.DeepEqual(e.Workers[0].Subscription, want) {
			t.Errorf("got  %+v\nwant %+v, of\n%s", e.Workers, want, file)
		}
		var printed strings.Builder
		if err := e.WriteYAML(&printed); err != nil {
			t.Fatal(err)
		}
		file = printed.String()
	}
}

// The help describes each field. The guide names it, and may add its default.
func TestTheGuideDescribesEveryFieldOfASubscription(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	manual, err := guide.Text("../../docs/guides/delivery/subscriptions.md")
	if err != nil {
		t.Fatal(err)
	}
	s := event.Subscription{Name: "NAME", OnLoss: event.OnLossAlarm}.WithDefaults() // the node sets OnLoss
	create, _, err := commandTree().Find([]string{"subscriptions", "create"})
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range s.Fields() {
		flag := create.Flag(f.Flag())
		if flag == nil || flag.Usage != f.Help() {
			t.Errorf("--%s should have the help %q", f.Flag(), f.Help())
		}
		named := regexp.MustCompile("(?m)^\\|.*`" + f.Flag() + "`(?: \\((.*?)\\))?").FindStringSubmatch(string(manual))
		if named == nil || named[1] != "" && named[1] != explain.FieldText(f) {
			t.Errorf("the guide has %q, want %s with the default %q", named, f.Flag(), explain.FieldText(f))
		}
	}
}
