package cluster

import (
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
)

func TestThroughASocketOnlyASilentNodeCountsAsDown(t *testing.T) {
	t.Parallel()
	const other = "https://127.0.0.1:2"
	socket := "unix:" + filepath.Join(t.TempDir(), "admin.sock")
	c, err := client.New(client.Config{Servers: []string{socket}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, refusal := c.StatusOf(t.Context(), other) // The client refuses this call before it connects.
	recent := client.Pulse{Known: true, Age: time.Second}
	for _, test := range []struct {
		pulse      client.Pulse
		alarms     []string
		row, check string
	}{
		{recent, nil, "not asked", "--tls"},
		{recent, []string{"the clock of n2 is off by 1s"}, "not asked", "1 alarm"},
		{client.Pulse{Known: true, Age: time.Minute}, nil, "no answer", "does not answer"},
		{client.Pulse{}, nil, "no answer", "does not answer"},
	} {
		own := client.Status{Ready: true, Term: 2, Alarms: test.alarms, Members: []client.Member{{APIURL: other, Pulse: test.pulse}}}
		nodes := []explain.Node{{URL: other, Err: refusal}, {URL: socket, Status: own}}
		var out bytes.Buffer
		if err := writeStatus(&app.App{Stdout: &out, Stderr: io.Discard, Output: output.Text}, nodes, nil); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(out.String(), test.row) {
			t.Errorf("the status lacks %q:\n%s", test.row, &out)
		}
		err := checkNodes(nodes)
		if !errors.Is(err, app.ErrUnhealthy) || !strings.Contains(err.Error(), test.check) {
			t.Errorf("the check says %v; want ErrUnhealthy with %q", err, test.check)
		}
	}
}
