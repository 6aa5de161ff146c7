package server

import (
	"bufio"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAStopWarnsOnlyIfItCutsARequestOff(t *testing.T) {
	t.Parallel()
	for name, sends := range map[string]bool{"an unused connection": false, "an unfinished request": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			logFile, err := os.Create(filepath.Join(t.TempDir(), "log"))
			if err != nil {
				t.Fatal(err)
			}
			defer logFile.Close()
			s := startWith(t, single(t), Options{Logger: NewLogger(logFile, slog.LevelWarn, "text")})
			s.get(t, "/readyz", isOK)
			address := strings.TrimPrefix(s.URL(), "http://")
			conn, err := net.Dial("tcp", address)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			// The node accepts connections in order. When it has answered on a newer one, it has conn.
			answer, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Get(s.URL() + "/readyz")
			if err != nil {
				t.Fatal(err)
			}
			_ = answer.Body.Close()
			if sends {
				fmt.Fprintf(conn, "POST /debug/pprof/symbol HTTP/1.1\r\nHost: %s\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n", address)
				if line, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(line, "100 Continue") {
					t.Fatalf("the handler does not wait for the body: %q, %v", line, err)
				}
			}
			if err := s.stop(); err != nil {
				t.Fatal(err)
			}
			logged, err := os.ReadFile(logFile.Name())
			if err != nil {
				t.Fatal(err)
			}
			if warned := strings.Contains(string(logged), "requests are cut off"); warned != sends {
				t.Errorf("warned is %v, want %v. The log:\n%s", warned, sends, logged)
			}
		})
	}
}
