package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestTheStartEndsWhenTheNodeIsReadyOrWaitsForItsPeers(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	type phase struct {
		condition
		lasts time.Duration
	}
	var (
		alone  = condition{open: true, notReady: errors.New("no\nleader")}
		behind = condition{open: true, hasLeader: true, notReady: errors.New("catching up")}
		ready  = condition{open: true, hasLeader: true}
	)
	for name, c := range map[string]struct {
		phases []phase
		lost   int // messages
		want   []string
	}{
		"a long replay, then a long way to catch up": {
			phases: []phase{{condition{}, time.Hour}, {alone, 9 * time.Second}, {behind, time.Hour}, {alone, 9 * time.Second}, {ready, time.Minute}},
			want: []string{"0s STATUS=opening the data directory", "1h0m0s STATUS=not ready: no leader", "1h0m9s STATUS=not ready: catching up",
				"2h0m9s STATUS=not ready: no leader", "2h0m18s READY=1\nSTATUS=ready", "2h1m18s STOPPING=1\nSTATUS=stopping"},
		},
		"peers that come late, and go": {
			phases: []phase{{alone, time.Minute}, {ready, time.Minute}, {alone, time.Minute}},
			want: []string{"0s STATUS=not ready: no leader", "10s READY=1\nSTATUS=not ready: no leader", "1m0s READY=1\nSTATUS=ready",
				"2m0s READY=1\nSTATUS=not ready: no leader", "3m0s STOPPING=1\nSTATUS=stopping"},
		},
		"lost messages": {
			phases: []phase{{ready, time.Minute}}, lost: 2,
			want: []string{"4s READY=1\nSTATUS=ready", "1m0s STOPPING=1\nSTATUS=stopping"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began, total := time.Now(), time.Duration(0)
				for _, p := range c.phases {
					total += p.lasts
				}
				look := func() (now condition) {
					left := time.Since(began)
					for _, p := range c.phases {
						if left >= 0 {
							now = p.condition
						}
						left -= p.lasts
					}
					return now
				}
				ctx, cancel := context.WithTimeout(t.Context(), total)
				defer cancel()
				var got []string
				report(ctx, look, func(message string) error {
					if c.lost--; c.lost >= 0 {
						return errors.New("lost")
					}
					got = append(got, fmt.Sprint(time.Since(began), " ", message))
					return nil
				})
				if !slices.Equal(got, c.want) {
					t.Errorf("got %q\nwant %q", got, c.want)
				}
			})
		})
	}
}

func TestANodeTellsSystemdThatItIsReadyAndThatItStops(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, err := os.MkdirTemp("", "edri") // the path of a socket must be short
	must(err)
	defer os.RemoveAll(dir)
	socket, err := net.ListenPacket("unixgram", filepath.Join(dir, "notify"))
	must(err)
	defer socket.Close()
	must(socket.SetReadDeadline(time.Now().Add(2 * time.Minute)))
	await := func(want string) {
		t.Helper()
		for buffer := make([]byte, 4096); ; {
			n, _, err := socket.ReadFrom(buffer)
			must(err)
			if strings.HasPrefix(string(buffer[:n]), want) {
				return
			}
		}
	}
	api, err := freeport.Address()
	must(err)
	node := exec.CommandContext(t.Context(), "edri-server", "dev", "--data-dir", t.TempDir(), "--listen", api, "--raft-listen", "127.0.0.1:0")
	node.Env, node.Stderr = append(os.Environ(), notifyVariable+"="+socket.LocalAddr().String()), os.Stderr
	must(node.Start())

	await("READY=1\nSTATUS=ready")
	answer, err := http.Get("http://" + api + "/readyz")
	must(err)
	must(answer.Body.Close())
	if answer.StatusCode != http.StatusOK {
		t.Errorf("/readyz answers %s after READY=1", answer.Status)
	}
	must(node.Process.Signal(syscall.SIGTERM))
	await("STOPPING=1")
	must(node.Wait())
}
