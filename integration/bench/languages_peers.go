package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
)

// npmPeers is the folder, among the binaries, into which make peers installs peers/typescript.
const npmPeers = ".peers"

// offline begins a command that runs with only a loopback interface, and whose children end with it. Restate's
// server asks GitHub for a newer release at each start, and has no setting against that.
var offline = []string{"unshare", "--map-root-user", "--net", "--pid", "--kill-child", "sh", "-c", `ip link set lo up && exec "$@"`, "sh"}

// restateService is the port of the service, in Restate's own network.
const restateService = "9080"

// startDBOS starts a program with DBOS's TypeScript SDK. DBOS is a library, so that program is also its client.
func (s *stepsBench) startDBOS(ctx context.Context, database string) (runRate, error) {
	socket := filepath.Join(s.dir, "dbos.sock")
	if err := s.startProcess("dbos", nil, "node", filepath.Join(s.binaries, npmPeers, "dbos.mjs"), socket, database); err != nil {
		return nil, err
	}
	program := newSocketClient(socket)
	rate := func(ctx context.Context, inFlight int, d time.Duration) (float64, error) {
		answer, err := program.post(ctx, "/", fmt.Sprintf(`{"clients":%d,"seconds":%f}`, inFlight, d.Seconds()))
		if err != nil {
			return 0, err
		}
		return strconv.ParseFloat(answer, 64)
	}
	return rate, program.postUntilTaken(ctx, "/", `{"clients":1,"seconds":0}`)
}

// startRestate starts one server, which syncs each write by default, and a service with Restate's TypeScript SDK.
func (s *stepsBench) startRestate(ctx context.Context) (runRate, error) {
	servers, _ := filepath.Glob(filepath.Join(s.binaries, npmPeers, "node_modules/@restatedev/restate-server-*/bin/restate-server"))
	if len(servers) == 0 {
		return nil, errors.New("make peers has installed no restate-server for this platform")
	}
	env := []string{"RESTATE_DISABLE_TELEMETRY=true", "DO_NOT_TRACK=1", "RESTATE_LOGGING=WARN"}
	command := slices.Concat(offline, []string{
		"node", filepath.Join(s.binaries, npmPeers, "restate.mjs"), restateService,
		servers[0], "--no-logo", "--log-filter", "warn", "--base-dir", s.dir, "--node-name", "restate",
		"--bind-ip", "127.0.0.1", "--advertised-host", "127.0.0.1",
	})
	if err := s.startProcess("restate", env, command[0], command[1:]...); err != nil {
		return nil, err
	}
	admin := newSocketClient(filepath.Join(s.dir, "restate", "admin.sock"))
	ingress := newSocketClient(filepath.Join(s.dir, "restate", "ingress.sock"))
	if err := admin.postUntilTaken(ctx, "/deployments", `{"uri":"http://127.0.0.1:`+restateService+`"}`); err != nil {
		return nil, err
	}
	rate := func(ctx context.Context, inFlight int, d time.Duration) (float64, error) {
		return closedLoop(inFlight, d, func(int) error {
			result, err := ingress.post(ctx, "/steps/"+rand.Text()+"/run", "3")
			if err == nil && result != "3" {
				err = fmt.Errorf("a run of 3 steps returned %s", result)
			}
			return err
		})
	}
	return rate, ingress.postUntilTaken(ctx, "/steps/first/run/send", "3")
}

// checkOffline returns why this machine cannot run a command offline, or nil.
func checkOffline(ctx context.Context) error {
	if out, err := exec.CommandContext(ctx, offline[0], slices.Concat(offline[1:], []string{"true"})...).CombinedOutput(); err != nil {
		return fmt.Errorf("make a network namespace with unshare and ip: %w %s", err, out)
	}
	return nil
}

// socketClient speaks HTTP over a Unix socket.
type socketClient struct{ http *http.Client }

func newSocketClient(socket string) socketClient {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}
	return socketClient{&http.Client{Transport: &http.Transport{DialContext: dial, MaxIdleConnsPerHost: underWay}}}
}

// postUntilTaken waits for a server that is starting.
func (c socketClient) postUntilTaken(ctx context.Context, path, body string) error {
	for deadline := time.Now().Add(time.Minute); ; {
		_, err := c.post(ctx, path, body)
		if err == nil || time.Now().After(deadline) || timing.Sleep(ctx, 100*time.Millisecond) != nil {
			return err
		}
	}
}

// post sends JSON, and returns the answer's body.
func (c socketClient) post(ctx context.Context, path, body string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://localhost"+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := c.http.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode/100 != 2 {
		err = fmt.Errorf("post to %s: %s: %s", path, response.Status, answer)
	}
	return string(answer), err
}
