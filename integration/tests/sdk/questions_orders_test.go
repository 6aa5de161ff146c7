package sdk_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
)

const ordersPerWriter = 12

var orderWriters = []string{"go", "python", "typescript", "csv", "json"}

// drawnOrder has the source values of an event. Each writer turns them into the usual types of its language.
type drawnOrder struct {
	N        int         `json:"n"`
	Type     string      `json:"type"`
	Writer   string      `json:"writer"`
	Quantity int         `json:"quantity"`
	Weight   float64     `json:"weight"`
	Total    json.Number `json:"total"`
	Discount *int        `json:"discount"`
	Zip      string      `json:"zip"`
	City     string      `json:"city"`
	Due      time.Time   `json:"due"`
	Slot     string      `json:"slot"` // a time without an offset
	// Placed is the event's time in an imported file. The SDKs set no time, and Placed is close to their stamps.
	Placed time.Time `json:"placed"`
}

const (
	pythonOrderWriter = `import datetime, decimal, json, sys, edri
with edri.Client() as client:
    for order in json.load(sys.stdin, parse_float=decimal.Decimal):
        order["weight"] = float(order["weight"])
        order["due"] = datetime.datetime.fromisoformat(order["due"].replace("Z", "+00:00"))
        client.append("python", edri.Event(order["type"], order))`
	typeScriptOrderWriter = `import { json } from "node:stream/consumers";
import { Client } from "edri";
const client = new Client();
for (const order of await json(process.stdin)) {
  await client.append("typescript", { type: order.type, data: { ...order, due: new Date(order.due) } });
}`
)

func oneOf[T any](r *rand.Rand, options ...T) T { return options[r.IntN(len(options))] }

func drawZone(r *rand.Rand) *time.Location { return time.FixedZone("", oneOf(r, 0, 120, 330, -480)*60) }

// clockChanges are the starts and ends of summer time in Berlin and New York.
var clockChanges = []time.Time{
	time.Date(2024, 3, 31, 1, 0, 0, 0, time.UTC), time.Date(2024, 10, 27, 1, 0, 0, 0, time.UTC),
	time.Date(2024, 3, 10, 7, 0, 0, 0, time.UTC), time.Date(2024, 11, 3, 6, 0, 0, 0, time.UTC),
}

func drawOrders(r *rand.Rand, typ string) (orders []drawnOrder) {
	moment := func() time.Time {
		if r.IntN(2) == 0 {
			return oneOf(r, clockChanges...).Add(time.Duration(r.IntN(9)-4) * 30 * time.Minute).In(drawZone(r))
		}
		return time.Date(2023, 12, 30, 6*r.IntN(16), 0, 0, oneOf(r, 0, 0, 125_000_000), time.UTC).In(drawZone(r))
	}
	for n := range ordersPerWriter * len(orderWriters) {
		o := drawnOrder{
			N: n, Type: typ, Writer: orderWriters[n/ordersPerWriter], Quantity: 1 + r.IntN(20), Weight: float64(r.IntN(200)) / 4,
			Total:    json.Number(fmt.Sprintf("%.2f", float64(r.IntN(oneOf(r, 200, 2000, 20000))-20)/10)),
			Discount: oneOf(r, nil, new(5), new(10)), Zip: oneOf(r, "00501", "01067", "10115", "80331"),
			City: oneOf(r, "Köln", "KÖLN", "Zürich", "Paris", "São Paulo"), Due: moment(), Placed: time.Now().Truncate(time.Second),
			Slot: moment().Format(time.DateTime),
		}
		if n%ordersPerWriter == 0 { // each writer shows the type of each column
			o.Zip = "00501"
			o.Discount = new(5)
		}
		if isImported(o.Writer) {
			o.Placed = moment()
		}
		orders = append(orders, o)
	}
	return orders
}

func isImported(writer string) bool { return writer == "csv" || writer == "json" }

// writeOrders stores each order through its writer, in a stream with the writer's name.
func writeOrders(t *testing.T, url string, sdk harness.TypeScriptSDK, orders []drawnOrder) {
	t.Helper()
	by := map[string][]drawnOrder{}
	for _, o := range orders {
		by[o.Writer] = append(by[o.Writer], o)
	}
	api := harness.Connect(t, url)
	for _, o := range by["go"] {
		e := event.Event{Source: "/shop", Type: o.Type, DataContentType: "application/json", Data: []byte(jsonText(t, o))}
		_, err := api.Append(t.Context(), "go", event.ExpectAny, e)
		harness.Must(t, err)
	}
	runWriter(t, url, sdk, by["python"], "python3", "-c", pythonOrderWriter)
	runWriter(t, url, sdk, by["typescript"], "node", "--input-type=module", "-e", typeScriptOrderWriter)
	const layout = "2006-01-02 15:04:05.999-07:00"
	file := []byte("n,quantity,weight,total,discount,zip,city,due,slot,placed\n")
	for _, o := range by["csv"] {
		discount := strings.TrimPrefix(jsonText(t, o.Discount), "null")
		file = fmt.Appendf(file, "%d,%d,%v,%s,%s,%s,%s,%s,%s,%s\n",
			o.N, o.Quantity, o.Weight, o.Total, discount, o.Zip, o.City, o.Due.Format(layout), o.Slot, o.Placed.Format(layout))
	}
	importContent(t, url, "orders.csv", file, "--type", orders[0].Type, "--stream", "csv", "--time-column", "placed")
	file = nil
	for _, o := range by["json"] {
		file = fmt.Appendln(file, jsonText(t, o))
	}
	importContent(t, url, "orders.jsonl", file, "--type", orders[0].Type, "--stream", "json", "--time-column", "placed")
}

// runWriter runs a program of the Python or TypeScript SDK, with JSON on its standard input.
func runWriter(t *testing.T, url string, sdk harness.TypeScriptSDK, input any, program string, args ...string) {
	t.Helper()
	cmd := sdk.Command(t, program, args...)
	cmd.Env = append(cmd.Env, "EDRI_URL="+url, "PYTHONUTF8=1", "PYTHONPATH="+harness.PythonSDK(t))
	cmd.Stdin = strings.NewReader(jsonText(t, input))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, out)
	}
}

func importContent(t *testing.T, url, name string, content []byte, flags ...string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	harness.Must(t, os.WriteFile(path, content, 0o600))
	if out := harness.Edri(t, url, nil, append([]string{"events", "import", path}, flags...)...); out.Code != 0 {
		t.Fatal(out.Stderr)
	}
}

func jsonText(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	harness.Must(t, err)
	return string(text)
}

// ordersForDuckDB returns the statements for a table with the source values in their proper types.
func ordersForDuckDB(t *testing.T, orders []drawnOrder) string {
	var rows []string
	for _, o := range orders {
		shown := o.Due
		if o.Writer == "typescript" { // a Date has no offset
			shown = shown.UTC()
		}
		rows = append(rows, fmt.Sprintf("(%d, '%s', %d, %v, %s, %s, '%s', '%s', %s, %s, '%s', '%s')",
			o.N, o.Writer, o.Quantity, o.Weight, o.Total, jsonText(t, o.Discount), o.Zip, o.City, duckTime(o.Due), duckTime(o.Placed), o.Slot, shown.Format(time.DateOnly)))
	}
	return `create table orders(n int, writer text, quantity int, weight double, total decimal(9, 2), discount int,
		zip text, city text, due timestamp, placed timestamp, slot timestamp, due_day date); insert into orders values ` + strings.Join(rows, ", ") + ";\n"
}

func duckTime(t time.Time) string { return t.UTC().Format("timestamp '2006-01-02 15:04:05.999'") }
