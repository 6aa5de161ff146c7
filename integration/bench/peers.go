package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	measured "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/line"
)

// peerNodes are the servers of each system that edri is compared with.
const peerNodes = 3

// system is a store that is measured in turn with others, by processes outside of its
// servers.
type system struct {
	name string
	// append, deliver and run measure one number of clients; nil: not compared.
	append, deliver, run measurement
}

// peers compares appends, and deliveries with their acknowledgement, with NATS JetStream and
// etcd, of which each has three servers on this machine too.
func (b *bench) peers(ctx context.Context) error {
	if err := b.needs("nats-server", "etcd", "peers"); err != nil {
		return err
	}
	clients, err := parseNumbers(b.producers)
	if err != nil {
		return err
	}
	nats, err := b.startNATS()
	if err != nil {
		return err
	}
	defer nats.end()
	etcd, err := b.startEtcd()
	if err != nil {
		return err
	}
	defer etcd.end()
	disk := measured.Figure{} // measured beside edri
	systems := []system{
		{name: "edri", append: func(ctx context.Context, k int) (f measured.Figure, err error) {
			f, disk, err = b.appendBesideDisk(ctx, k)
			return f, err
		}, deliver: b.deliver},
		{name: "NATS", append: b.load(nats, "append"), deliver: b.load(nats, "deliver")},
		{name: "etcd", append: b.load(etcd, "append")},
		{name: "disk", append: func(context.Context, int) (measured.Figure, error) { return disk, nil }},
	}
	if err := b.inTurn(ctx, "durable appends", systems, clients, func(s system) measurement { return s.append }); err != nil {
		return err
	}
	clients = slices.DeleteFunc(clients, func(k int) bool { return k > 256 })
	return b.inTurn(ctx, "deliveries with acknowledgement", systems, clients, func(s system) measurement { return s.deliver })
}

// needs returns an error unless programs are there that make peers installs.
func (b *bench) needs(programs ...string) error {
	missing := slices.DeleteFunc(programs, func(name string) bool {
		_, err := os.Stat(filepath.Join(b.binaries, name))
		return err == nil
	})
	if len(missing) > 0 {
		return fmt.Errorf("%s has no %s: install them with make peers", b.binaries, strings.Join(missing, ", "))
	}
	return nil
}

type measurement = func(ctx context.Context, clients int) (measured.Figure, error)

// inTurn measures all systems in each round and prints the medians, and the ratios of edri's
// to the others'.
func (b *bench) inTurn(ctx context.Context, what string, systems []system, clients []int, of func(system) measurement) error {
	for _, k := range clients {
		figures := map[string][]measured.Figure{}
		for range b.rounds {
			for _, s := range systems {
				if of(s) == nil {
					continue
				}
				figure, err := of(s)(ctx, k)
				if err != nil {
					return fmt.Errorf("%s with %d clients: %w", s.name, k, err)
				}
				figures[s.name] = append(figures[s.name], figure)
			}
		}
		fmt.Printf("%s, %d clients:", what, k)
		edri := 0.0
		for i, s := range systems {
			if len(figures[s.name]) == 0 {
				continue
			}
			var rates, latencies []float64
			for _, f := range figures[s.name] {
				rates, latencies = append(rates, f.PerSecond), append(latencies, f.P50.Seconds()*1000)
			}
			rate := middle(rates)
			fmt.Printf(" %s %.0f/s", s.name, rate)
			if p50 := middle(latencies); p50 > 0 {
				fmt.Printf(" p50 %.1f ms", p50)
			}
			if i == 0 {
				edri = rate
			} else {
				fmt.Printf(" (edri has %.2f of it)", edri/rate)
			}
			fmt.Print(";")
		}
		fmt.Printf(" medians of %d rounds\n", b.rounds)
	}
	return nil
}

func parseNumbers(list string) (numbers []int, err error) {
	for _, text := range strings.Split(list, ",") {
		n, err := strconv.Atoi(text)
		if err != nil {
			return nil, fmt.Errorf("-producers %s: %w", list, err)
		}
		numbers = append(numbers, n)
	}
	return numbers, nil
}

// appendBesideDisk measures edri, and the disk's own limit.
func (b *bench) appendBesideDisk(ctx context.Context, clients int) (edri, disk measured.Figure, err error) {
	var report measured.AppendReport
	err = b.report(ctx, &report, "bench", "append", "--producers", strconv.Itoa(clients), "--rounds", "1",
		"--duration", b.duration.String(), "--limit-dir", b.dir)
	if err != nil {
		return edri, disk, err
	}
	level := report.Levels[0]
	if level.Errors > 0 {
		return edri, disk, fmt.Errorf("%d appends failed, the first: %s", level.Errors, level.FirstError)
	}
	return level.Append, *level.Limit, nil
}

func (b *bench) deliver(ctx context.Context, clients int) (measured.Figure, error) {
	var report measured.DeliverReport
	err := b.report(ctx, &report, "bench", "deliver", "--credits", strconv.Itoa(clients), "--duration", b.duration.String(),
		"--append-duration", "1s", "--live-duration", "1s")
	if err != nil {
		return measured.Figure{}, err
	}
	return measured.Figure{PerSecond: report.Drains[0].PerSecond}, nil
}

// report runs the command line and decodes its report.
func (b *bench) report(ctx context.Context, into any, args ...string) error {
	var out bytes.Buffer
	if err := edri(ctx, b.cluster, &out, append(args, "--output", "json")...); err != nil {
		return err
	}
	if err := json.Unmarshal(out.Bytes(), into); err != nil {
		return fmt.Errorf("read report: %w", err)
	}
	return nil
}

// load has the command peers measure a kind of work.
func (b *bench) load(p *peer, work string) measurement {
	return func(ctx context.Context, clients int) (figure measured.Figure, err error) {
		ctx, cancel := context.WithTimeout(ctx, b.duration+2*time.Minute)
		defer cancel()
		cmd := exec.CommandContext(ctx, filepath.Join(b.binaries, "peers"),
			p.name, work, strings.Join(p.clients, ","), strconv.Itoa(clients), b.duration.String())
		cmd.Stderr = os.Stderr
		out, err := cmd.Output()
		if err != nil {
			return figure, fmt.Errorf("run peers %s: %w; what the servers say is in %s", work, err, p.dir)
		}
		return figure, json.Unmarshal(out, &figure)
	}
}

// peer is another system's servers.
type peer struct {
	name, dir string
	clients   []string // addresses for clients
	others    []string // addresses for each other
	// The servers listen at these addresses. They differ from clients and others if line is set.
	clientsListen, othersListen []string
	line                        *line.Line
	servers                     []*cluster.Process
}

// start starts the servers, each with the arguments that it is given.
func (b *bench) start(name, binary string, args func(p *peer, i int) ([]string, error)) (*peer, error) {
	addresses, err := cluster.FreeAddresses(2 * peerNodes)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(b.dir, name) // several parts start the same system
	if err != nil {
		return nil, err
	}
	p := &peer{name: name, dir: dir, clientsListen: addresses[:peerNodes], othersListen: addresses[peerNodes:]}
	if b.roundTrip > 0 {
		if p.line, err = openLine(b.roundTrip, addresses...); err != nil {
			return nil, err
		}
		addresses = p.line.Addresses()
	}
	p.clients, p.others = addresses[:peerNodes], addresses[peerNodes:]
	for i := range peerNodes {
		own, err := args(p, i)
		if err == nil {
			server := cluster.NewProcess(p.server(i), p.path(i, "log"), filepath.Join(b.binaries, binary), nil, own...)
			p.servers = append(p.servers, server)
			err = server.Start()
		}
		if err != nil {
			return nil, errors.Join(err, p.end())
		}
	}
	return p, nil
}

func (p *peer) server(i int) string            { return fmt.Sprintf("%s%d", p.name, i+1) }
func (p *peer) path(i int, what string) string { return filepath.Join(p.dir, p.server(i)+"."+what) }

// end kills the servers that run.
func (p *peer) end() error {
	if p.line != nil {
		defer p.line.Close()
	}
	var errs []error
	for _, s := range p.servers {
		if s.Running() {
			errs = append(errs, s.Kill())
		}
	}
	return errors.Join(errs...)
}

// startNATS starts servers that sync each write before they count it.
func (b *bench) startNATS() (*peer, error) { return b.startNATSAs("nats") }

// startNATSAs is startNATS for a cluster whose files have another name.
func (b *bench) startNATSAs(name string) (*peer, error) {
	return b.start(name, "nats-server", func(p *peer, i int) ([]string, error) {
		config := fmt.Sprintf(`server_name: %s
listen: %q
jetstream: { store_dir: %q, sync_interval: always, max_file_store: 100GB }
cluster: { name: nats, listen: %q, advertise: %q, routes: ["nats-route://%s"] }
`, p.server(i), p.clientsListen[i], p.path(i, "data"), p.othersListen[i], p.others[i], strings.Join(p.others, `", "nats-route://`))
		return []string{"--config", p.path(i, "conf")}, os.WriteFile(p.path(i, "conf"), []byte(config), 0o600)
	})
}

// startEtcd starts servers as they are by default: they sync each write.
func (b *bench) startEtcd() (*peer, error) {
	return b.start("etcd", "etcd", func(p *peer, i int) ([]string, error) {
		var members []string
		for i, address := range p.others {
			members = append(members, p.server(i)+"=http://"+address)
		}
		client, other := "http://"+p.clients[i], "http://"+p.others[i]
		return []string{
			"--name", p.server(i), "--data-dir", p.path(i, "data"), "--log-level", "warn",
			"--listen-client-urls", "http://" + p.clientsListen[i], "--advertise-client-urls", client,
			"--listen-peer-urls", "http://" + p.othersListen[i], "--initial-advertise-peer-urls", other,
			"--initial-cluster", strings.Join(members, ","),
		}, nil
	})
}
