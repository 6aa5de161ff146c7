package driver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/base/tap"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/server/testnode"
)

// bucket has the keys that the step store puts.
const bucket = "conform"

// rig is a node, a proxy and the program, for one mode.
type rig struct {
	cfg  Config
	mode string
	dir  string
	runs int // counts the plays

	proxy   *tap.Proxy
	node    *testnode.Node
	http    *http.Client
	client  *client.Client
	program *program
	output  output
}

func newRig(ctx context.Context, cfg Config, mode string) (*rig, error) {
	ctx, cancel := context.WithTimeout(ctx, cfg.Patience)
	defer cancel()
	r := &rig{cfg: cfg, mode: mode, output: output{also: cfg.Output}}
	if err := r.open(ctx); err != nil {
		return nil, errors.Join(&StartError{err, strings.TrimPrefix(r.output.excerpt(), "\n")}, r.close())
	}
	return r, nil
}

func (r *rig) open(ctx context.Context) (err error) {
	if r.dir, err = os.MkdirTemp("", "edri-conform-*"); err != nil {
		return err
	}
	if err := os.WriteFile(r.tracePath(), nil, 0o600); err != nil {
		return err
	}
	if r.proxy, err = tap.Listen(); err != nil {
		return err
	}
	// Clients in Go call the address that the node tells them.
	node := testnode.Config{Advertise: r.proxy.Address(), Logger: r.cfg.Logger}
	if r.mode == replay {
		node.Values = checking.ReplayEachTurn
	}
	if r.node, err = testnode.Start(ctx, node); err != nil {
		return err
	}
	if r.cfg.Rules != replayrules.Newest {
		r.node.BeginRunsWith(r.cfg.Rules)
	}
	r.proxy.Open(r.nodeAddress())
	r.http = r.direct()
	if r.client, err = client.New(client.Config{Servers: []string{r.node.URL}, HTTPClient: r.http}); err != nil {
		return err
	}
	if _, err := r.client.CreateBucket(ctx, bucket, client.BucketConfig{}); err != nil {
		return err
	}
	return r.startProgram(ctx)
}

func (r *rig) nodeAddress() string { return strings.TrimPrefix(r.node.URL, "http://") }

func (r *rig) tracePath() string { return filepath.Join(r.dir, "trace") }

// direct returns an HTTP client that reaches the node without the proxy, whatever the node tells.
func (r *rig) direct() *http.Client {
	t := &http.Transport{Protocols: new(http.Protocols)}
	t.Protocols.SetUnencryptedHTTP2(true)
	t.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, r.nodeAddress())
	}
	return &http.Client{Transport: t}
}

// startProgram starts the program, and waits until it is a worker.
func (r *rig) startProgram(ctx context.Context) (err error) {
	env := []string{"EDRI_URL=http://" + r.proxy.Address(), "EDRI_CONFORM_TRACE=" + r.tracePath()}
	if r.mode == replay {
		env = append(env, checking.ReplayEnv+"=1")
	}
	if r.program, err = startProgram(r.cfg.Command, env, &r.output); err != nil {
		return err
	}
	return r.awaitWorker(ctx)
}

func (r *rig) awaitWorker(ctx context.Context) error {
	return until(ctx, "the program to connect to EDRI_URL", func() (bool, error) {
		if err := r.program.check(); err != nil {
			return false, err
		}
		n, err := r.node.Workers()
		return n > 0, err
	})
}

// close ends all that was opened. r may be nil.
func (r *rig) close() (err error) {
	if r == nil {
		return nil
	}
	if r.program != nil {
		r.program.kill()
	}
	if r.proxy != nil {
		err = r.proxy.Close()
	}
	if r.client != nil {
		err = errors.Join(err, r.client.Close())
		r.http.CloseIdleConnections()
	}
	if r.node != nil {
		err = errors.Join(err, r.node.Close())
	}
	return errors.Join(err, os.RemoveAll(r.dir))
}

// until waits for a condition that nothing announces.
func until(ctx context.Context, what string, holds func() (bool, error)) error {
	for {
		if ok, err := holds(); ok || err != nil {
			return err
		}
		if timing.Sleep(ctx, 2*time.Millisecond) != nil {
			return fmt.Errorf("wait for %s: %w", what, context.Cause(ctx))
		}
	}
}
