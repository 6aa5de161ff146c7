package manual_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

const (
	operationsGuide = "../docs/operate/nodes/start-stop.md"
	productionPage  = "../docs/operate/production.md"
	referencePage   = "../docs/reference/configuration.md"
	exitCodesPage   = "../docs/reference/exit-codes.md"
	upgradesPage    = "../docs/operate/upgrades.md"
	changelogPage   = "../CHANGELOG.md"
)

// operatorsPages returns the pages whose commands need the three nodes of the page on production.
func operatorsPages(t *testing.T) []string {
	t.Helper()
	incidents, err := filepath.Glob("../docs/incidents/*.md")
	harness.Must(t, err)
	return append(incidents, operationsGuide, referencePage, exitCodesPage, upgradesPage,
		"../docs/operate/backup/files.md", "../docs/operate/data/retention.md", "../docs/operate/data/owners.md",
		"../docs/operate/subscriptions.md")
}

// Each chapter gets three new nodes, so it cannot depend on another, unless it is one of the continuations.
func TestCommandsOfTheOperationsGuideRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	turns := make(chan struct{}, 3) // a few clusters at a time
	for _, page := range operatorsPages(t) {
		for _, chapter := range joinedChapters(t, page) {
			if len(chapter.Commands()) == 0 {
				continue
			}
			t.Run(strings.TrimSpace(filepath.Base(page)+" "+chapter.Title), func(t *testing.T) {
				t.Parallel()
				turns <- struct{}{}
				defer func() { <-turns }()
				runChapter(t, chapter)
			})
		}
	}
}

var (
	machinePort    = regexp.MustCompile(`10\.0\.0\.(\d):(\d+)`)
	machineAddress = regexp.MustCompile(`10\.0\.0\.\d`)
)

// onLoopback gives the ports of all machines distinct names on this one, for harness.FreeAddressesFor.
func onLoopback(text string) string {
	return machineAddress.ReplaceAllString(machinePort.ReplaceAllString(text, "127.0.0.1:$1$2"), "127.0.0.1")
}

// pathsOf replaces the paths of a machine by those of testdata/nodes.sh.
func pathsOf(host, text string) string {
	return strings.NewReplacer("/etc/edri/edri.yaml", host+".yaml", "/etc/edri/tls", "certs/"+host,
		"/etc/edri/secrets", "secrets/"+host, "/var/lib/edri", host).Replace(text)
}

// productionConfig returns n1's configuration from the page on production.
func productionConfig(t *testing.T) string {
	t.Helper()
	return harness.ChapterOf(t, productionPage, threeMachines).Files()["/etc/edri/edri.yaml"]
}

// configWithoutArchive lacks the last paragraph of productionConfig. It is for the pages that hold for any cluster.
func configWithoutArchive(t *testing.T) string {
	t.Helper()
	config, _, found := strings.Cut(productionConfig(t), "\n# Back up continuously")
	if !found {
		t.Fatalf("the configuration has no paragraph about the archive:\n%s", config)
	}
	return config
}

// nodeFile returns a configuration for a node of testdata/nodes.sh.
func nodeFile(host, config string) string { return pathsOf(host, harness.SettingsOf(host, config)) }

// runChapter types the commands for three machines on this one.
func runChapter(t *testing.T, chapter guide.Chapter) {
	t.Helper()
	runChapterWith(t, configWithoutArchive(t), chapter)
}

func runChapterWith(t *testing.T, nodeConfig string, chapter guide.Chapter) {
	t.Helper()
	commands := append([]string{". ./nodes.sh", "deploy"}, onHosts(chapter.Blocks, func(host, command string) string {
		return "host=" + host + "; " + pathsOf(host, command)
	})...)
	files := chapter.Files()
	if config, ok := files["prometheus.yaml"]; ok {
		commands = append(commands, scrapesOf(t, config)...)
	}
	script, err := os.ReadFile("testdata/nodes.sh")
	harness.Must(t, err)
	files["nodes.sh"] = string(script)
	for _, host := range []string{"n1", "n2", "n3", "n4"} {
		files[host+".yaml"] = nodeFile(host, nodeConfig)
	}
	free := harness.FreeAddressesFor(t, onLoopback(fmt.Sprint(commands, files)))
	s := harness.NewShell(t)
	for name, text := range files {
		s.Write(t, name, free.Replace(onLoopback(text)))
	}
	for i := range commands {
		commands[i] = free.Replace(onLoopback(commands[i]))
	}
	s.Run(t, commands)
	if t.Failed() {
		for _, name := range []string{"n1.log", "n2.log", "n3.log"} {
			t.Logf("end of %s:\n%s", name, harness.Tail(filepath.Join(s.Dir, name)))
		}
	}
}

// scrapesOf returns commands that fetch the metrics as Prometheus does with a configuration.
func scrapesOf(t *testing.T, config string) (commands []string) {
	t.Helper()
	var file struct {
		Jobs []struct {
			Scheme string
			TLS    map[string]string            `yaml:"tls_config"`
			Static []struct{ Targets []string } `yaml:"static_configs"`
		} `yaml:"scrape_configs"`
	}
	harness.Must(t, yaml.Unmarshal([]byte(config), &file))
	for _, job := range file.Jobs {
		for _, group := range job.Static {
			for _, target := range group.Targets {
				commands = append(commands, fmt.Sprintf("until curl -fsS --cacert '%s' --cert '%s' --key '%s' %s://%s/metrics | grep -c ^edri_; do sleep 0.2; done",
					job.TLS["ca_file"], job.TLS["cert_file"], job.TLS["key_file"], job.Scheme, target))
			}
		}
	}
	if len(commands) == 0 {
		t.Error("prometheus.yaml has no targets")
	}
	return commands
}

// So do those of the pages for users, each with a node of its own.
func TestCommandsOfTheUsersPagesRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, page := range []string{
		"guides/delivery/subscriptions",
		"guides/events/event-sourcing",
		"web/gateway",
		"operate/data/import",
		"guides/keys",
		"guides/delivery/push",
		"guides/workflows/queues",
		"guides/schedules",
		"guides/events/types",
		"web/webhooks",
		"go/workflows",
	} {
		t.Run(page, func(t *testing.T) {
			t.Parallel()
			chapters, err := guide.Read("../docs/" + page + ".md")
			harness.Must(t, err)
			if page == "go/workflows" {
				operating, err := guide.Read("../docs/operate/workflows/inspect.md")
				harness.Must(t, err)
				chapters = append(chapters, operating...)
			}
			commands := []string{
				"edri-server dev 2>node.log &",
				"curl -fs --retry 30 --retry-delay 1 --retry-all-errors $EDRI_URL/readyz",
			}
			before := len(commands)
			s := harness.NewShell(t)
			for _, chapter := range chapters {
				commands = append(commands, chapter.Commands()...)
				for name, text := range chapter.Files() {
					s.Write(t, name, text)
				}
			}
			if len(commands) < before+5 {
				t.Fatalf("found only %d commands", len(commands)-before)
			}
			if _, err := exec.LookPath("python3"); err != nil && page == "guides/delivery/push" {
				t.Skipf("the receiver needs Python (%v): apt-get install python3", err)
			} else if err != nil {
				t.Logf("left out: some commands need Python (%v): apt-get install python3", err)
				commands = slices.DeleteFunc(commands, func(c string) bool { return strings.HasPrefix(c, "python3 ") })
			}
			const api, raft = "127.0.0.1:7420", "127.0.0.1:7421"
			free := harness.FreeAddressesFor(t, append(commands, api, raft)...)
			for i := range commands {
				commands[i] = free.Replace(commands[i])
			}
			s.Setenv("EDRI_LISTEN", free.Replace(api))
			s.Setenv("EDRI_RAFT_LISTEN", free.Replace(raft))
			s.Setenv("EDRI_URL", "http://"+free.Replace(api))
			s.Run(t, commands)
			if page == "operate/data/import" || page == "guides/events/types" {
				checkOutputs(t, s, chapters)
			}
		})
	}
}

var countOrTime = regexp.MustCompile(`\d[\d.]*(?:[µm]?s)?`)

// checkOutputs checks that the commands printed the blocks without a language, but for counts and times.
func checkOutputs(t *testing.T, s *harness.Shell, chapters []guide.Chapter) {
	t.Helper()
	log, err := os.ReadFile(filepath.Join(s.Dir, "commands.log"))
	harness.Must(t, err)
	printed := countOrTime.ReplaceAllString(string(log), "N")
	for _, chapter := range chapters {
		for _, b := range chapter.Blocks {
			for _, line := range b.Lines {
				if b.Language == "" && !strings.Contains(printed, countOrTime.ReplaceAllString(line, "N")+"\n") {
					t.Errorf("no command printed %q:\n%s", line, log)
				}
			}
		}
	}
}
