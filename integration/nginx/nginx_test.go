package nginx

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestProxyPassesRequestsOn(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	behind := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, r.URL.Path)
	}))
	defer behind.Close()
	response, err := http.Get(Proxy(t, behind.URL) + "/orders")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if got, err := io.ReadAll(response.Body); err != nil || string(got) != "/orders" {
		t.Errorf("got %q, %v; want /orders", got, err)
	}
}
