package main

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/edri-io/edri/cmd/internal/clitest"
	"github.com/edri-io/edri/integration/reference"
	"github.com/edri-io/edri/server/config"
)

func TestReferenceOfCommands(t *testing.T) {
	t.Parallel()
	p := &program{lookupEnv: func(string) (string, bool) { return "", false }, stdout: io.Discard, stderr: io.Discard}
	root := p.root()
	for _, cmd := range root.Commands() {
		if cmd.Flag("print-config") == nil {
			continue
		}
		// The page of the settings describes these flags, unless the command has another default.
		for _, s := range config.Settings() {
			if f := cmd.Flag(s.Name); f != nil {
				f.Hidden = f.Usage == s.Doc || f.Usage == s.Doc+" (default "+s.Default+")"
			}
		}
	}
	reference.Check(t, "commands.md", "edri-server", clitest.Reference(t, root))
}

func TestReferenceOfSettings(t *testing.T) {
	t.Parallel()
	var page strings.Builder
	for _, s := range config.Settings() {
		value := "not set"
		if s.Default != "" {
			value = "`" + s.Default + "`"
		}
		fmt.Fprintf(&page, "## `%s`\n\n%s\n\n- Default: %s\n- Flag: `--%s`\n- Environment variable: `%s`\n\n",
			s.Name, reference.Sentence(t, s.Name, s.Doc), value, strings.TrimSpace(s.Name+" "+s.Value), s.Env())
	}
	reference.Check(t, "settings.md", "settings", page.String())
}
