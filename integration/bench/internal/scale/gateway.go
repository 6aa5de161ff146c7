package scale

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/sample"
)

const ordersPage = "{{range .orders}}<li>{{.Value.customer}}{{end}}"

const siteFile = `routes:
  GET /list: {with: {orders: {keys: default/stored/, limit: 100}}}
  GET /page: {page: orders.html, with: {orders: {keys: default/stored/, limit: 100}}}
  GET /stream: {events: stored}
  POST /orders/{name}/o/{id}: {notify: bench.order, stream: "{name}/o/{id}"}
`

// fillSite stores keys, and as many events in one stream.
func (j Job) fillSite(ctx context.Context) error {
	return errors.Join(j.fillKeys(ctx), j.fill(ctx, func(string) client.Op {
		return client.AppendOp(j.Name, event.ExpectAny, orderOf("bench.order", storedBytes))
	}))
}

// atGateway runs a gateway in the client's process, so that its costs count, and sends a call's requests to it.
func atGateway(call Call) Call {
	return func(j Job, ctx context.Context) (int, error) {
		dir := j.File + ".site"
		err := errors.Join(os.MkdirAll(dir+"/pages", 0o700),
			os.WriteFile(dir+"/site.yaml", []byte(siteFile), 0o600), os.WriteFile(dir+"/pages/orders.html", []byte(ordersPage), 0o600))
		if err != nil {
			return 0, err
		}
		handler, err := gateway.Open(j.Client, dir, gateway.Options{})
		if err != nil {
			return 0, err
		}
		server := httptest.NewServer(handler)
		defer server.Close()
		defer handler.Close()
		j.URL = server.URL
		return call(j, ctx)
	}
}

func (j Job) getLists(ctx context.Context) (n int, err error) {
	for path := "/list"; path != ""; {
		var page struct {
			Orders struct {
				Items []struct{}
				Next  string
			}
		}
		text, err := textOf(j.send(ctx, http.MethodGet, path, "", nil))
		if err := errors.Join(err, json.Unmarshal(text, &page)); err != nil {
			return n, err
		}
		n += len(page.Orders.Items)
		path = page.Orders.Next
	}
	return n, nil
}

// getPage gets the last page of the keys.
func (j Job) getPage(ctx context.Context) (int, error) {
	text, err := textOf(j.send(ctx, http.MethodGet, "/page?before=", "", nil))
	if err == nil && bytes.Count(text, []byte("<li>c-")) != 100 {
		err = fmt.Errorf("the page does not show 100 orders: %.500s", text)
	}
	return j.N, err
}

func (j Job) getStream(ctx context.Context) (n int, err error) {
	body, err := j.send(ctx, http.MethodGet, "/stream?last=start", "", nil)
	if err != nil {
		return 0, err
	}
	defer body.Close()
	lines := bufio.NewScanner(body)
	for n < j.N && lines.Scan() {
		n += bytes.Count(lines.Bytes(), []byte(`"bench.order"`))
	}
	return n, lines.Err()
}

func (j Job) postOrders(ctx context.Context) (int, error) {
	return each(j.N, underWay, func(i int) error {
		return errorOf(textOf(j.send(ctx, http.MethodPost, "/orders/"+j.item(i), "application/json", bytes.NewReader(sample.Order(itemBytes)))))
	})
}
