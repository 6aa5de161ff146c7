package config

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
)

const linksFile = `
links:
  - name: hq
    to: [10.0.0.1, "10.0.0.2:7000"]
    token: hq.token
    send: [sensor.*, alarm.raised]
    receive: "*"
    prefix: "edge/7: "
    rate: 64KiB
    max-hold-age: 30d
    from: first
  - {name: "7", to: hub.example.org, share: "order.*, stock.*"}
`

func TestLinksAreReadFromTheFileAndPrintedAgain(t *testing.T) {
	t.Parallel()
	want := []Link{
		{Name: "hq", From: "first", Config: client.LinkConfig{
			To: []string{"10.0.0.1", "10.0.0.2:7000"}, Token: "hq.token", Send: []string{"sensor.*", "alarm.raised"}, Receive: []string{"*"},
			Prefix: "edge/7: ", Rate: 64 << 10, MaxHoldAge: 30 * 24 * time.Hour,
		}},
		{Name: "7", Config: client.LinkConfig{To: []string{"hub.example.org"}, Share: []string{"order.*", "stock.*"}}},
	}
	file := linksFile
	for range 2 {
		e, err := Load(sources(t, file, nil, nil))
		if err != nil {
			t.Fatalf("%v in\n%s", err, file)
		}
		if !reflect.DeepEqual(e.Links, want) {
			t.Errorf("got %+v, want %+v from\n%s", e.Links, want, file)
		}
		var printed bytes.Buffer
		if err := e.WriteYAML(&printed); err != nil {
			t.Fatal(err)
		}
		file = printed.String()
	}
}

func TestAWrongLinkInTheFileIsRefusedWithItsLine(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		"links: hq":                                        ":1: links is not a list",
		"links:\n- hq":                                     ":2: a link must be lines of KEY: VALUE",
		"links:\n- to: a":                                  ":2: a link has no name",
		"links:\n- name: hq":                               ":2: link hq needs the key to",
		"links:\n- name: hq\n  sned: a":                    `:3: unknown key "sned" of a link, want one of name, to,`,
		"links:\n- name: hq\n  to: a\n  to: b":             ":4: to appears twice",
		"links:\n- name: hq\n  to:":                        ":3: to has no value",
		"links:\n- name: hq\n  rate: fast":                 ":3: rate is not a size",
		"links:\n- name: hq\n  from: last":                 `:3: from "last" must be one of`,
		"links:\n- {name: hq, to: a}\n- {name: hq, to: b}": ":3: link hq appears twice, first at line 2",
	} {
		if _, err := Load(sources(t, file, nil, nil)); !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), "edri.yaml"+want) {
			t.Errorf("%q: got %v, want %q", file, err, want)
		}
	}
}
