package live_test

import (
	"context"
	"html/template"
	"net/http"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/live"
)

var orderPage = template.Must(template.New("order").Parse(`<!doctype html><title>Order</title>
<p data-live="status">{{block "status" .}}{{.Status}}{{end}}</p>
{{.Script}}`))

// readOrder reads the data of a page as it was at a position, or later.
func readOrder(ctx context.Context, c *client.Client, id string, at event.Position) (map[string]any, error) {
	order, err := c.Bucket("shop").Get(ctx, "orders/"+id, client.KeyReadOptions{MinPosition: at})
	return map[string]any{"Status": string(order.Value)}, err
}

// A page shows the status of an order, and goes on to do so.
func Example() {
	c, err := client.New(client.Config{})
	if err != nil {
		panic(err)
	}
	defer c.Close()
	hub := live.New(live.Config{Client: c})
	defer hub.Close()
	http.Handle("/", orders(c, hub))
	// http.ListenAndServe("127.0.0.1:8080", nil)
}

func orders(c *client.Client, hub *live.Hub) http.Handler {
	mux := http.NewServeMux()
	blocks, err := live.FindBlocks(orderPage)
	if err != nil {
		panic(err)
	}
	mux.HandleFunc("GET /edri.js", live.ServeScript)
	mux.HandleFunc("GET /orders/{id}", func(w http.ResponseWriter, r *http.Request) {
		noted, err := hub.Now(r.Context()) // before the first read
		if err != nil {
			http.Error(w, "try again", http.StatusServiceUnavailable)
			return
		}
		data, err := readOrder(r.Context(), c, r.PathValue("id"), noted.Position)
		if err != nil {
			http.Error(w, "no such order", http.StatusNotFound)
			return
		}
		data["Script"] = live.ScriptTag("/edri.js", r.URL.Path+"/live", noted)
		_ = orderPage.Execute(w, data)
	})
	mux.HandleFunc("GET /orders/{id}/live", func(w http.ResponseWriter, r *http.Request) {
		id := r.PathValue("id")
		hub.ServePage(w, r, live.Options{}, live.Page{
			Name:     "/orders/" + id,
			Channels: []live.Channel{live.Key("shop", "orders/"+id)},
			Render: func(ctx context.Context, at event.Position) (map[string]string, error) {
				data, err := readOrder(ctx, c, id, at)
				if err != nil {
					return nil, err
				}
				return blocks.Render(data)
			},
		})
	})
	return mux
}
