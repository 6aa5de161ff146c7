package traces

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/internal/format/wire"
)

func TestAPartialSuccessIsAnErrorAndIsNotSentAgain(t *testing.T) {
	t.Parallel()
	for want, partial := range map[string][]byte{
		"rejected 2 spans: no quota": wire.AppendBytes(wire.AppendUint(nil, 1, 2), 2, "no quota"),
		"rejected 1 span":            wire.AppendUint(nil, 1, 1),
		"warns: little quota":        wire.AppendBytes(nil, 2, "little quota"),
		"":                           nil,
	} {
		var calls atomic.Int32
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			calls.Add(1)
			answer := wire.AppendMessage(nil, 1, partial)
			w.Header().Set("Content-Type", r.Header.Get("Content-Type"))
			if r.ProtoMajor == 2 {
				answer = append([]byte{4: byte(len(answer))}, answer...)
				w.Header().Set(http.TrailerPrefix+"Grpc-Status", "0")
			}
			_, _ = w.Write(answer)
		}))
		s.Config.Protocols = new(http.Protocols)
		s.Config.Protocols.SetHTTP1(true)
		s.Config.Protocols.SetUnencryptedHTTP2(true)
		s.Start()
		t.Cleanup(s.Close)
		for _, options := range []string{"", " _PROTOCOL=grpc"} {
			err := upload(t, "_ENDPOINT="+s.URL+options)
			if n := calls.Swap(0); n != 1 || (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("%q: got %v after %d calls, want %q", options, err, n, want)
			}
		}
	}
}
