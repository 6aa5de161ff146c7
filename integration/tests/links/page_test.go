package links_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/linkfields"
)

const (
	linksPage      = "../docs/operate/links/replicate.md"
	acrossMachines = "Link clusters across machines"
)

var (
	startsNode  = regexp.MustCompile(`^edri-server .*--listen (\S+)`)
	createsLink = regexp.MustCompile(`^(edri .*links) create (\w+)`)
)

// The chapters that need one machine run one after the other, in one shell.
func TestCommandsOfTheLinksPageRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters, err := guide.Read(linksPage)
	harness.Must(t, err)
	_, noPython := exec.LookPath("python3")
	var commands, texts []string
	files := map[string]string{}
	for _, chapter := range chapters[1:] {
		if chapter.Title == acrossMachines {
			continue
		}
		if chapter.Title == "Requests" && noPython != nil {
			t.Logf("left out: the requests need Python (%v): apt-get install python3", noPython)
			continue
		}
		for _, command := range chapter.Commands() {
			commands = append(commands, withItsWaits(command)...)
		}
		for name, text := range chapter.Files() {
			files[name], texts = text, append(texts, text)
		}
	}
	commands = append(commands,
		"! edri --server $paris events query --stream order/b1 | grep order.placed",
		"edri --server $hub retention show | grep 7d",
		"edri --server $hq events query --stream sale/1 -o jsonl | grep edriorigin | grep edriroute",
		"edri --server $shop streams purge --stream-prefix sale/",
		"edri --server $shop events append --source /shop --type sale.made --stream sale/2",
		"edri --server $hq events tail --stream sale/2 --from 1 --limit 1",
		"edri --server $hq events query --stream sale/1 | grep sale.made",
	)
	free := harness.FreeAddressesFor(t, slices.Concat(commands, texts)...)
	s := harness.NewShell(t)
	for name, text := range files {
		s.Write(t, name, free.Replace(text))
	}
	for i := range commands {
		commands[i] = free.Replace(commands[i])
	}
	s.Run(t, commands)
	printed, err := os.ReadFile(filepath.Join(s.Dir, "commands.log"))
	harness.Must(t, err)
	for _, b := range harness.ChapterOf(t, linksPage, "Hub and spoke").Blocks {
		if shown := strings.Join(b.Lines, "\n") + "\n"; b.Language == "mermaid" && !strings.Contains(string(printed), shown) {
			t.Errorf("no command printed the graph:\n%s", printed)
		}
	}
}

// withItsWaits adds the waits that a person needs no command for, and that a busy machine needs.
func withItsWaits(command string) []string {
	until := func(condition string, args ...any) string {
		return "until " + fmt.Sprintf(condition, args...) + " >/dev/null 2>&1; do sleep 0.1; done"
	}
	if m := startsNode.FindStringSubmatch(command); m != nil {
		return []string{command, until("curl -fs http://%s/readyz", m[1])}
	}
	if m := createsLink.FindStringSubmatch(command); m != nil {
		return []string{command, until("%s show %s | grep 'state  *connected'", m[1], m[2])}
	}
	switch {
	case strings.Contains(command, "--config edge.yaml"):
		return []string{command, until("curl -fs http://127.0.0.1:7440/readyz")}
	case strings.Contains(command, "request call"):
		return []string{until("edri --server $shop subscriptions show edri.ask.hq"), command + " | grep '\"tax\": *20'"}
	}
	return []string{command}
}

func TestTheHelpHasEverySettingOfALink(t *testing.T) {
	t.Parallel()
	help, err := exec.CommandContext(t.Context(), harness.Binaries+"/edri", "links", "create", "--help").Output()
	harness.Must(t, err)
	for _, f := range linkfields.Of(new(client.LinkConfig)) {
		if !regexp.MustCompile(`--` + f.Name + ` .*` + regexp.QuoteMeta(f.Help)).Match(help) {
			t.Errorf("the help lacks --%s: %s", f.Name, f.Help)
		}
	}
}

// The switch is n1, Berlin n2 and Paris n3. Paris types the commands of the chapter. Berlin's system
// trusts the switch's authority, so it types the command at the top of the page, as the switch does
// after a crash.
func TestSitesLinkToASwitchAcrossMachines(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	top := harness.ChapterOf(t, linksPage, "").Commands()
	chapter := harness.ChapterOf(t, linksPage, acrossMachines)
	typed := chapter.Commands()
	if len(top) != 2 || len(typed) != 9 {
		t.Fatal("the page has other commands than this test expects")
	}
	certs, serve, rights, link := typed[0], typed[1], typed[2:8], typed[8]
	const (
		site    = "serve edri-server run --node-id n1 --data-dir /var/lib/edri --peers n1=127.0.0.1:7421"
		hubIsUp = "until curl -fs --cacert certs/admin/ca.crt https://hub.example.org:7420/readyz; do sleep 0.1; done"
	)
	until := func(host, condition string) string {
		return harness.OnHost(host, "until "+condition+"; do sleep 0.1; done")
	}
	s := harness.NewMachines(t, chapter.Files()["/etc/edri/edri.yaml"])
	s.Write(t, "roles.yaml", chapter.Files()["roles.yaml"])
	s.RunOnMachines(t, slices.Concat([]string{
		"rm -f etc/hosts etc/resolv.conf etc/nsswitch.conf && echo 'hosts: files' >etc/nsswitch.conf",
		"printf '127.0.0.1 localhost\\n10.0.0.1 hub.example.org\\n' >etc/hosts",
		certs, "cp -r certs/switch hosts/n1/etc/tls", harness.OnHost("n1", "serve "+serve),
		"cp certs/admin/ca.crt hosts/n2/etc/system.crt", harness.OnHost("n2", "SSL_CERT_FILE=/etc/edri/system.crt "+site), harness.OnHost("n3", site),
		hubIsUp, until("n2", "curl -fs 127.0.0.1:7420/readyz"), until("n3", "curl -fs 127.0.0.1:7420/readyz"),
	}, rights, []string{
		"mkdir -p hosts/n{2,3}/lib/edri/secrets",
		"cp berlin.token hosts/n2/lib/edri/secrets/hub.token",
		"cp paris.token hosts/n3/lib/edri/secrets/hub.token && cp certs/admin/ca.crt hosts/n3/lib/edri/secrets/hub.crt",
		harness.OnHost("n2", "edri subscriptions create orders --type-prefix order."), harness.OnHost("n2", top[1]), harness.OnHost("n3", link),
		until("n2", "edri links ls | grep connected"), until("n3", "edri links ls | grep connected"),
		"crash n1",
		harness.OnHost("n2", "edri events append --source /berlin --type order.placed --stream order/b1"),
		harness.OnHost("n3", "edri events append --source /paris --type order.placed --stream order/p1"),
		harness.OnHost("n1", "EDRI_CONFIG=/etc/edri/edri.yaml serve "+top[0]), hubIsUp,
		harness.OnHost("n2", "edri subscriptions consume orders --limit 2 | grep order/p1"),
		harness.OnHost("n3", "edri events tail --stream order/b1 --from 1 --limit 1"),
		"edri events query --stream order/p1 --actor token/paris | grep order.placed",

		// Berlin answers a request that is made at the switch.
		harness.OnHost("n2", "edri subscriptions create stock --type stock.asked"),
		"until edri subscriptions show edri.answer.stock.asked; do sleep 0.1; done",
		"edri request send --type stock.asked --stream stock/tea",
		harness.OnHost("n2", "edri subscriptions consume stock --limit 1 | grep stock.asked"),

		// Paris cannot speak for Berlin, and its later events wait.
		harness.OnHost("n3", "edri events append --source /berlin --type order.cancelled --stream order/b1"),
		harness.OnHost("n3", "edri events append --source /paris --type order.placed --stream order/p2"),
		until("n3", "edri links show hub | grep 'refused.*order.cancelled'"),
		"! edri events query --consistency linearizable | grep -e order.cancelled -e order/p2",
		harness.OnHost("n3", "edri links skip hub"),
		harness.OnHost("n2", "edri events tail --stream order/p2 --from 1 --limit 1"),

		// Without its role a site is cut off, and it says why.
		"edri roles unbind token/berlin link",
		harness.OnHost("n2", "edri events append --source /berlin --type order.placed --stream order/b2"),
		until("n2", "edri links ls | grep token/berlin"),
		"! edri events query --consistency linearizable | grep order/b2",
		"edri roles bind token/berlin link",
		harness.OnHost("n3", "edri events tail --stream order/b2 --from 1 --limit 1"),
	}))
}
