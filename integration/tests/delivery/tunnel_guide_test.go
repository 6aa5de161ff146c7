package delivery_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

func needsPython(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skipf("the example worker needs Python (%v): apt-get install python3", err)
	}
}

const exampleAnswer = "You asked: Why? I will have to think about that.\n"

func TestCommandsOfTheTunnelsPageRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	needsPython(t)
	chapters, err := guide.Read("../docs/guides/delivery/tunnels.md")
	harness.Must(t, err)
	s := harness.NewShell(t)
	s.Setenv("EDRI_URL", harness.Start(t, 1).URLs()[0])
	var commands []string
	for _, chapter := range chapters {
		commands = append(commands, chapter.Commands()...)
		for name, text := range chapter.Files() {
			s.Write(t, name, text)
		}
	}
	// The page says that the worker may be killed. This one writes its id, and is killed after a word.
	s.Write(t, "worker.sh", "echo $$ >worker.pid; exec python3 examples/workers/python/answer.py")
	s.Run(t, append(commands,
		"cksum <examples/events.ndjson >digest && grep -xFf digest commands.log >/dev/null",
		"edri subscriptions create mortal --type mortal --backoff 10ms",
		"edri worker run --subscription mortal -- sh worker.sh &",
		"echo 'Why?' | edri tunnel open --type mortal --kept | { dd bs=1 count=1 && kill -9 $(cat worker.pid) && cat; } >answer",
		"test $(edri events query --stream questions -o jsonl | wc -l) = 2",
	))
	for file, wants := range map[string][]string{
		"commands.log": {exampleAnswer, `{"number":4,"text":" I"}`, "kept  ended"},
		"answer":       {exampleAnswer},
	} {
		got, err := os.ReadFile(filepath.Join(s.Dir, file))
		harness.Must(t, err)
		for _, want := range wants {
			if strings.Count(string(got), want) != 1 || file == "answer" && string(got) != want {
				t.Errorf("%s does not have %q once:\n%s", file, want, got)
			}
		}
	}
}

// tunnelTraffic returns commands that echo a file through a live and a kept tunnel. The command disturb runs
// when a part of each file has come back, and the rest is sent after it. open has %s for further flags.
func tunnelTraffic(open, disturb string) []string {
	const send = "{ head -c 1000000 file; until [ -e disturbed ]; do sleep 0.05; done; tail -c +1000001 file; } | "
	return []string{
		"head -c 3000000 /dev/urandom >file",
		send + fmt.Sprintf(open, "") + " >live & live=$!",
		send + fmt.Sprintf(open, "--kept") + " >kept & kept=$!",
		"until [ -s live -a -s kept ]; do kill -0 $live && kill -0 $kept || exit 1; sleep 0.05; done",
		disturb,
		"touch disturbed && wait $live && wait $kept && cmp live file && cmp kept file",
	}
}

// The caller and the handler are on two hosts. Each has a token with only the right that the page names.
func TestTunnelsWorkBetweenMachinesWithNarrowRoles(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const node = "serve edri-server run --node-id n1 --data-dir /var/lib/edri --tls /etc/edri/tls --listen 10.0.0.1:7420 " +
		"--raft-listen 10.0.0.1:7421 --peers n1=10.0.0.1:7421,n2=10.0.0.2:7421,n3=10.0.0.3:7421"
	var serveAll []string
	for _, host := range harness.Machines {
		serveAll = append(serveAll, harness.OnHost(host, harness.SettingsOf(host, node)))
	}
	as := func(name string) string {
		return "edri --server 10.0.0.1,10.0.0.2,10.0.0.3 --tls $top/trust --token-file $top/" + name + ".token "
	}
	commands := []string{
		"export top && edri certs create n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3",
		"for n in n1 n2 n3; do cp -r certs/$n hosts/$n/etc/tls; done; mkdir trust && cp certs/admin/ca.crt trust",
		strings.Join(serveAll, " && "),
		"export EDRI_URL=10.0.0.1,10.0.0.2,10.0.0.3 EDRI_TLS=certs/admin",
		"edri subscriptions create echo --type echo --timeout 1m",
		"edri tokens create caller >caller.token && edri tokens create handler >handler.token",
		"edri roles apply roles.yaml && edri roles bind token/caller talker && edri roles bind token/handler echoer",
		harness.OnHost("n3", as("handler")+"tunnel serve --subscription echo -- cat") + " &",
	}
	commands = append(commands, tunnelTraffic(harness.OnHost("n2", as("caller")+"tunnel open --type echo --stream talks --timeout 1m %s"),
		"crash n1 && crash n2 && crash n3 && "+strings.Join(serveAll, " && "))...)
	s := harness.NewMachines(t, "")
	s.Write(t, "roles.yaml", `roles:
  talker: [{may: [append], streams: [talks]}]
  echoer: [{may: [consume], subscriptions: [echo]}]`)
	s.RunOnMachines(t, append(commands,
		"id=$(edri tunnel ls --all --timeout 1m | awk '/kept/ { print $1 }') && edri events query --stream edri/tunnel/$id/in --consistency linearizable --limit 1 | grep -c edri",
		"{ "+as("caller")+"tunnel open --type echo --stream other </dev/null 2>&1 || true; } | grep denied",
		"{ "+as("handler")+"tunnel open --type echo --stream talks </dev/null 2>&1 || true; } | grep denied",
		"{ "+as("caller")+"tunnel serve --subscription echo -- cat 2>&1 || true; } | grep denied",
		"{ "+as("caller")+"tunnel close $id 2>&1 || true; } | grep denied",
		"edri roles bind token/caller reader && "+as("caller")+"events query --consistency linearizable >all && grep talks all && ! grep edri/tunnel all",
	))
}

// The node advertises nginx's address, so that no call goes around it.
func TestTunnelsWorkBehindNginx(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx := harness.Within(t, 2*time.Minute)
	nodes := harness.Prepare(t, 1)
	node := nodes.Nodes()[0]
	front := harness.StartNginxOfThePage(t, node)
	node.SetArgs(func(args []string) []string { return append(args, "--advertise", front) })
	harness.Must(t, nodes.StartAll(ctx))
	harness.Must(t, nodes.WaitReady(ctx))
	s := harness.NewShell(t)
	s.Setenv("EDRI_URL", front)
	restarted := make(chan error, 1)
	go func() {
		for _, err := os.Stat(filepath.Join(s.Dir, "restart")); err != nil; _, err = os.Stat(filepath.Join(s.Dir, "restart")) {
			if ctx.Err() != nil {
				restarted <- ctx.Err()
				return
			}
			time.Sleep(20 * time.Millisecond)
		}
		restarted <- errors.Join(node.Kill(), node.Start(), os.Remove(filepath.Join(s.Dir, "restart")))
	}()
	s.Run(t, append([]string{"edri subscriptions create echo --type echo", "edri tunnel serve --subscription echo -- cat &"},
		tunnelTraffic("edri tunnel open --type echo %s", "touch restart && while [ -e restart ]; do sleep 0.05; done")...))
	if !t.Failed() {
		harness.Must(t, <-restarted)
	}
}
