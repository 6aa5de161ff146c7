package manual_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

const securityPage = "../docs/operate/security/tls.md"

// Each chapter of the page runs on three new nodes with certificates.
func TestCommandsOfTheSecurityPageRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters := joinedChapters(t, securityPage)
	ran := 0
	for _, chapter := range chapters {
		if len(chapter.Commands()) == 0 || chapter.Title == threeSecureNodes {
			continue
		}
		ran++
		t.Run(chapter.Title, func(t *testing.T) {
			t.Parallel()
			for _, b := range chapter.Blocks {
				for i, line := range b.Lines {
					if strings.HasPrefix(line, "edri certs trust ") || strings.HasPrefix(line, "edri certs renew ") {
						b.Lines[i] += "; sleep 1.1" // until nodes have read the files
					}
				}
			}
			runChapter(t, chapter)
		})
	}
	if ran < 5 {
		t.Errorf("only %d chapters have commands: are they found?", ran)
	}
}

const threeSecureNodes = "Enable TLS (mTLS) on a cluster"

// The commands that start three nodes have the addresses of real machines. Where machines_test.go
// cannot make these, the commands run as far as they can: certificates are made, settings are checked, and the flags of others are read.
func TestCommandsForRealMachinesAreValid(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	commands := harness.ChapterOf(t, securityPage, threeSecureNodes).Commands()
	if len(commands) < 3 {
		t.Fatalf("%s has only %d commands: are they found?", securityPage, len(commands))
	}
	for i, command := range commands {
		switch {
		case strings.HasPrefix(command, "edri certs "):
		case strings.HasPrefix(command, "edri-server run "):
			commands[i] += " --print-config"
		default:
			commands[i] += " --help"
		}
	}
	harness.NewShell(t).Run(t, commands)
}

// The settings name a real issuer, so a node only reads them.
func TestOpenIDSettingsOfTheSecurityPageAreValid(t *testing.T) {
	t.Parallel()
	chapters := joinedChapters(t, securityPage)
	chapter, err := guide.Find(chapters, "OpenID")
	harness.Must(t, err)
	s := harness.NewShell(t)
	s.Write(t, "openid.yaml", chapter.Files()["openid.yaml"])
	s.Run(t, []string{"edri-server run --config openid.yaml --node-id n1 --data-dir n1 --peers n1=127.0.0.1:7421 --print-config | grep 'oidc-claim: sub .*openid.yaml'"})
	s.Write(t, "groups.yaml", chapter.Files()["openid.yaml"]+"\n"+chapter.Files()["groups.yaml"])
	s.Run(t, []string{"edri-server run --config groups.yaml --node-id n1 --data-dir n1 --peers n1=127.0.0.1:7421 --print-config | grep 'oidc-groups-claim: groups'"})
}

// The page tells all ready-made roles, and all kinds of objects.
func TestSecurityPageHasEveryRoleAndObject(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters := joinedChapters(t, securityPage)
	roles, err := guide.Find(chapters, "Roles")
	harness.Must(t, err)
	told := map[string][]string{}
	for _, table := range roles.Tables {
		for _, row := range table.Rows {
			told[table.Header[0]] = append(told[table.Header[0]], row[0])
		}
	}
	c := harness.Connect(t, harness.Start(t, 1).URLs()...)
	// Only admin may use these objects, and its grant names none.
	harness.Must(t, c.SetRole(t.Context(), client.Role{Name: "pusher", Grants: []client.Grant{
		{May: []string{"use"}, Names: map[string][]string{"secrets": {"*"}}},
		{May: []string{"push"}, Names: map[string][]string{"urls": {"*"}}},
	}}))
	told["role"] = append(told["role"], "pusher")
	list, err := c.Access(t.Context())
	harness.Must(t, err)
	there := map[string][]string{}
	for _, r := range list.Roles {
		there["role"] = append(there["role"], r.Name)
		for _, g := range r.Grants {
			there["objects"] = slices.AppendSeq(there["objects"], maps.Keys(g.Names))
		}
	}
	for column, want := range there {
		slices.Sort(want)
		slices.Sort(told[column])
		if want = slices.Compact(want); !slices.Equal(told[column], want) {
			t.Errorf("column %q of the page has %q, want %q", column, told[column], want)
		}
	}
}
