package delivery_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
)

// startTunnelGateways starts two gateways with a route for each echo.
func startTunnelGateways(t *testing.T, c *cluster.Cluster) (all []gateway) {
	t.Helper()
	dir := t.TempDir()
	harness.Must(t, os.WriteFile(filepath.Join(dir, "site.yaml"), []byte(`routes:
  GET /live.echo/{name}: {tunnel: live.echo, stream: "{name}"}
  GET /kept.echo/{name}: {tunnel: kept.echo, stream: "{name}"}`), 0o600))
	harness.Must(t, os.WriteFile(filepath.Join(dir, "types.yaml"), []byte(`set: echoes
types:
  live.echo: {kind: tunnel}
  kept.echo: {kind: tunnel, kept: true}`), 0o600))
	addresses, err := cluster.FreeAddresses(2)
	harness.Must(t, err)
	for i, address := range addresses {
		p := startProcess(t, fmt.Sprint("gateway", i), c.Edri(), strings.Join(c.URLs(), ","), nil, "gateway", "run", dir, "--listen", address)
		all = append(all, gateway{p, "http://" + address})
	}
	return all
}

// numberedMessage is a message of the subprotocol edri.tunnel.1.
type numberedMessage struct {
	N          int             `json:"n,omitempty"`
	DataBase64 []byte          `json:"dataBase64,omitempty"`
	End        bool            `json:"end,omitempty"`
	Have       *int            `json:"have,omitempty"`
	Problem    json.RawMessage `json:"problem,omitempty"`
}

// socketTalk is a client of the gateways, as docs/reference/web/sockets.md describes it.
type socketTalk struct {
	*talk
	output   []byte
	last     int  // of the output
	resuming bool // the tunnel is known to exist
}

// talkBySocket returns the handler's output. After each lost connection it goes on at any gateway.
func talkBySocket(ctx context.Context, gateways []gateway, k *talk) ([]byte, error) {
	s := socketTalk{talk: k}
	for {
		final, err := s.connect(ctx, gateways[rand.IntN(len(gateways))].url)
		if final || ctx.Err() != nil {
			return s.output, err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func (s *socketTalk) connect(ctx context.Context, gateway string) (final bool, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	url := fmt.Sprintf("%s/%s/%s?Idempotency-Key=the-secret-key-of-%[3]s", gateway, s.typ, s.name)
	if s.resuming {
		url += fmt.Sprint("&last=", s.last)
	}
	conn, _, err := websocket.Dial(ctx, url, &websocket.DialOptions{Subprotocols: []string{"edri.tunnel.1"}})
	if err != nil {
		return false, err
	}
	defer conn.CloseNow()
	conn.SetReadLimit(2 << 20)
	for sending := false; ; {
		var m numberedMessage
		switch err := wsjson.Read(ctx, conn, &m); {
		case websocket.CloseStatus(err) == websocket.StatusNormalClosure:
			return true, nil
		case err != nil:
			return false, err
		case m.Problem != nil:
			return true, errors.New(string(m.Problem))
		case m.Have != nil && !sending:
			sending, s.resuming = true, true
			go s.send(ctx, conn, *m.Have)
		case m.N == 0:
		case m.N != s.last+1:
			return true, fmt.Errorf("message %d follows message %d", m.N, s.last)
		default:
			s.output, s.last = append(s.output, m.DataBase64...), m.N
			s.heard()
			_ = wsjson.Write(ctx, conn, numberedMessage{Have: &m.N}) // the next read fails too
		}
	}
}

// send sends the input after the first messages, until the connection ends.
func (s *socketTalk) send(ctx context.Context, conn *websocket.Conn, have int) {
	for i := have; i <= len(s.messages) && s.await(ctx, i) == nil; i++ {
		m := numberedMessage{N: i + 1, End: i == len(s.messages)}
		if !m.End {
			m.DataBase64 = s.messages[i]
		}
		if wsjson.Write(ctx, conn, m) != nil {
			return
		}
	}
}
