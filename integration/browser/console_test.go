package browser

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
)

const (
	// hostileName is for fields that refuse control characters, and hostile for all others.
	hostileName = `"'><img src=x onerror=alert(1)><script>alert(2)</script> javascript:alert(3) ` + "\u202eשלום"
	hostile     = hostileName + "\x1b[31m\x07\x00\r\n</textarea>"
)

// consolePage describes some pages of the console to TestConsole.
type consolePage struct {
	Name string
	// Empty has the paths to check in a new cluster.
	Empty []string
	// Fill gives the pages content, and returns the paths to check. What it starts runs until t ends.
	Fill func(t *testing.T, c *consoleCluster) (paths []string)
	// Act uses the pages, and checks each effect by the API. All Fill functions have run before.
	Act func(t *testing.T, c *consoleCluster, tab *consoleTab)
}

// consolePages is filled in init, by a file for each page.
var consolePages []consolePage

// consoleCluster has nodes that are open to everybody.
type consoleCluster struct {
	nodes  *cluster.Cluster
	client *client.Client
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startConsoleCluster(t *testing.T) *consoleCluster {
	t.Helper()
	return startConsoleNodes(t, 3)
}

func startConsoleNodes(t *testing.T, count int) *consoleCluster {
	t.Helper()
	nodes, err := cluster.Start(t.Context(), cluster.Config{Dir: t.TempDir(), Binaries: programs, Nodes: count})
	must(t, err)
	t.Cleanup(func() { _ = nodes.Close() })
	must(t, nodes.WaitReady(t.Context()))
	c, err := client.New(client.Config{Servers: nodes.URLs(), GiveUpAfter: time.Minute, Source: "/shop"})
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return &consoleCluster{nodes, c}
}

// append appends an event with JSON data, and returns its position.
func (c *consoleCluster) append(t *testing.T, stream, typ, data string) event.Position {
	t.Helper()
	done, err := c.client.Append(t.Context(), stream, event.ExpectAny, event.Event{Source: "/shop", Type: typ, Data: []byte(data), DataContentType: "application/json"})
	must(t, err)
	return done.Position
}

// read returns the events of a query, with all that was acknowledged.
func (c *consoleCluster) read(t *testing.T, q client.Query) (events []event.Recorded) {
	t.Helper()
	q.Consistency = client.Linearizable
	for e, err := range c.client.Read(t.Context(), q) {
		must(t, err)
		events = append(events, e)
	}
	return events
}

func (c *consoleCluster) leader(t *testing.T) *cluster.Node {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	leader, err := c.nodes.Leader(ctx)
	must(t, err)
	return leader
}

// settle returns when each node has applied all that was acknowledged.
func (c *consoleCluster) settle(t *testing.T) {
	t.Helper()
	for _, n := range c.nodes.Nodes() {
		await(t, n.Name+" catches up", func() bool {
			answer, err := http.Get(n.URL() + "/v1/events?limit=1&consistency=linearizable")
			return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
		})
	}
}

// TestConsole opens each page empty and full, and uses each action. The leader is killed in between.
// To run the pages of one name, use -run 'TestConsole$/./NAME'.
func TestConsole(t *testing.T) {
	t.Parallel()
	tab := openConsole(t, "")
	c := startConsoleCluster(t)
	tab.serve(c.nodes.Followers(c.leader(t))[0].URL())
	pages := slices.SortedFunc(slices.Values(consolePages), func(a, b consolePage) int { return strings.Compare(a.Name, b.Name) })
	step := func(name string, run func(*testing.T, consolePage)) {
		t.Run(name, func(t *testing.T) {
			for _, p := range pages {
				t.Run(p.Name, func(t *testing.T) {
					defer tab.in(t)()
					run(t, p)
					tab.checkFaults()
				})
			}
		})
	}
	step("empty", func(_ *testing.T, p consolePage) {
		for _, path := range p.Empty {
			tab.visit(path)
			tab.checkClean("empty-" + cmp.Or(path, p.Name))
		}
	})
	filled := map[string][]string{}
	for _, p := range pages {
		if p.Fill != nil {
			filled[p.Name] = p.Fill(t, c)
		}
	}
	c.settle(t)
	step("full", func(t *testing.T, p consolePage) {
		for _, path := range filled[p.Name] {
			tab.visit(path)
			tab.await("!" + find("main .problem, main > .state"))
			tab.checkClean("full-" + cmp.Or(path, p.Name))
		}
	})
	t.Run("faults", func(t *testing.T) {
		defer tab.in(t)()
		t.Run("leader", func(t *testing.T) { defer tab.in(t)(); killLeader(t, c, tab) })
	})
	step("actions", func(t *testing.T, p consolePage) {
		if p.Act != nil {
			p.Act(t, c, tab)
		}
	})
	t.Run("last", func(t *testing.T) {
		t.Run("outage", func(t *testing.T) { defer tab.in(t)(); loseNodes(t, c, tab) })
	})
}

// serve points the tab at the console of another server. The open page calls its own server until the tab leaves it.
func (tab *consoleTab) serve(server string) {
	tab.allow(strings.TrimSuffix(tab.base, "/console/"))
	tab.mu.Lock()
	defer tab.mu.Unlock()
	tab.base = server + "/console/"
}

// visit is open by a link, as a reader moves between pages. The script and axe then stay loaded.
func (tab *consoleTab) visit(path string) {
	tab.t.Helper()
	if !strings.HasPrefix(tab.ask("location.href"), tab.base) {
		tab.open(path)
		return
	}
	tab.ask(`(` + find("main") + `.replaceChildren(), (a => (document.body.append(a), a.click(), a.remove()))(
		Object.assign(document.createElement("a"), {href: ` + quoted("/console/"+path) + `})))`)
	tab.await(find("main h1") + " && !" + find("[data-loading]"))
}

// killLeader kills the leader while a dialog is open. The action takes effect once, and the page stays live.
func killLeader(t *testing.T, c *consoleCluster, tab *consoleTab) {
	leader := c.leader(t)
	tab.serve(c.nodes.Followers(leader)[0].URL())
	tab.open("events?stream=failover")
	tab.click("[data-action='events.append']")
	tab.fill("#dialog", "type", "leader.killed")
	must(t, leader.Kill())
	awaitWithin(t, 2*time.Minute, "the append succeeds", func() bool { return strings.Contains(tab.confirm(), "Appended leader.killed") })
	if n := len(c.read(t, client.Query{Stream: "failover"})); n != 1 {
		t.Errorf("the dialog appended %d events, want 1", n)
	}
	tab.awaitText(".events tbody", "leader.killed")
	tab.visit("")
	tab.awaitText("h1", "1 node does not answer")
	tab.awaitText("#nodes", "no answer")
	tab.awaitText("#concerns li", "no answer")
	tab.await(find(".chart") + "?.getBoundingClientRect().top < innerHeight") // the scene's many alarms leave room
	tab.checkClean("node-down")
	must(t, leader.Start())
	tab.await("!" + find("#nodes .bad, #nodes .warn"))
	c.settle(t)
}

// loseNodes shows the pictures of a cluster without a leader, and of a node that dies under its page.
func loseNodes(t *testing.T, c *consoleCluster, tab *consoleTab) {
	own, others := c.nodes.Nodes()[0], c.nodes.Nodes()[1:]
	tab.serve(own.URL())
	tab.open("")
	for _, n := range others {
		must(t, n.Kill())
	}
	tab.awaitText("h1", "takes no writes")
	tab.checkClean("no-leader-overview")
	tab.visit("event?position=99999999") // only a leader can say that it does not exist
	tab.awaitText("h1", "The cluster has no leader")
	tab.checkClean("no-leader")

	tab.visit("events?stream=outage")
	tab.awaitText("#top", "no leader")
	must(t, own.Kill())
	tab.awaitText("#connection", "The connection is lost")
	tab.awaitText("main", "No event matches") // the page stays
	tab.checkClean("connection-lost")
	if got := tab.act("events.append"); !strings.Contains(got, "connection is lost") {
		t.Errorf("a button without a node says %q", got)
	}
	tab.ask(`new MutationObserver(() => window.back ||= ` + find("#connection") + `.innerText.includes("is back")).observe(` + find("#connection") + `, {childList: true})`)
	must(t, c.nodes.StartAll(t.Context()))
	c.append(t, "outage", "cluster.returned", "{}")
	tab.awaitText(".events tbody", "cluster.returned")
	tab.await("window.back")
	tab.checkFaults()
}
