package bench

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/edri-io/edri/client"
)

const maxSSEClients = 1<<16 - 1

// GatewayConfig has the settings of Gateway. The zero value of a field stands for its default.
type GatewayConfig struct {
	// Cluster says how to reach the cluster. Servers are required; GiveUpAfter is 10 s by default.
	Cluster client.Config
	// Clients are the numbers k of closed-loop clients to measure, each 1 to 65536. Default 1, 64, 256.
	Clients []int
	// SSEClients is how many clients follow one event stream, at most 65535. Default 0: SSE is not measured.
	SSEClients int
	// SSECommand is a program, with its arguments, that calls SSEClients. The clients run there, so their
	// memory and open files do not count against the gateway.
	SSECommand []string
	// Rounds is how often each k is measured. Default 3.
	Rounds int
	// Duration is how long each measurement lasts, after Warmup. Default 3 s and 500 ms.
	Duration, Warmup time.Duration
	// Progress is told of each measurement as it ends. Default: nobody.
	Progress func(line string)
}

func (c GatewayConfig) normalize() (GatewayConfig, error) {
	if err := normalizeCluster(&c.Cluster, &c.Progress); err != nil {
		return c, err
	}
	if len(c.Clients) == 0 {
		c.Clients = []int{1, 64, 256}
	}
	if err := checkLevels("clients", c.Clients); err != nil {
		return c, err
	}
	if c.Rounds < 0 || c.Duration < 0 || c.Warmup < 0 || c.Cluster.GiveUpAfter < 0 {
		return c, errors.New("a count or a time is negative")
	}
	if c.SSEClients < 0 || c.SSEClients > maxSSEClients {
		return c, fmt.Errorf("%d SSE clients: must be 0 to %d", c.SSEClients, maxSSEClients)
	}
	if c.SSEClients > 0 && len(c.SSECommand) == 0 {
		return c, errors.New("SSEClients needs SSECommand")
	}
	setDefault(&c.Rounds, defaultRounds)
	setDefault(&c.Duration, defaultDuration)
	setDefault(&c.Warmup, defaultWarmup)
	return c, nil
}

// GatewayReport is the result of Gateway. Its JSON form is stable.
type GatewayReport struct {
	Rounds int           `json:"rounds"`
	Ways   []GatewayWays `json:"levels"`
	SSE    *GatewaySSE   `json:"sse,omitempty"`
}

// GatewaySSE is the cost of many clients that follow one event stream over HTTP/1.1.
type GatewaySSE struct {
	Clients int `json:"clients"`
	// Memory is how many bytes the idle clients take in the gateway: the highest of the rounds.
	Memory int64 `json:"memory_bytes"`
	// Time runs from the start of an append until all clients have the event. Floor is the time of a loop
	// that writes as many bytes to as many sockets. Both, and their Ratio, are medians of the rounds.
	Time  time.Duration `json:"time_ns"`
	Floor time.Duration `json:"floor_ns"`
	Ratio float64       `json:"time_ratio"`
}

// GatewayWays has the medians of the rounds at one number of clients.
type GatewayWays struct {
	Clients int          `json:"clients"`
	Ways    []GatewayWay `json:"ways"`
}

// GatewayWay is one way to ask the cluster or the gateway, beside its floor.
type GatewayWay struct {
	Name string `json:"name"`
	Figure
	// Floor names the way with which this one is compared; empty: none.
	Floor string `json:"floor,omitempty"`
	// Rate and Time are the medians of each round's rate and p50 over those of the floor.
	Rate   float64 `json:"rate_ratio,omitempty"`
	Time   float64 `json:"p50_ratio,omitempty"`
	Errors int     `json:"errors"`
}

// WriteText writes the report as a table for people.
func (r GatewayReport) WriteText(w io.Writer) error {
	fmt.Fprintf(w, "requests and pages, each beside its floor; medians of %d rounds\n", r.Rounds)
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(tw, "clients\tway\ta second\tp50\tp99\tfloor\trate ratio\tp50 ratio\terrors")
	for _, l := range r.Ways {
		for _, way := range l.Ways {
			fmt.Fprintf(tw, "%d\t%s\t%.0f\t%s\t%s\t", l.Clients, way.Name, way.PerSecond, short(way.P50), short(way.P99))
			if way.Floor == "" {
				fmt.Fprintf(tw, "-\t-\t-\t%d\n", way.Errors)
			} else {
				fmt.Fprintf(tw, "%s\t%.2f\t%.2f\t%d\n", way.Floor, way.Rate, way.Time, way.Errors)
			}
		}
	}
	if s := r.SSE; s != nil {
		fmt.Fprintf(tw, "%d idle SSE clients: %.1f MiB\n", s.Clients, float64(s.Memory)/(1<<20))
		fmt.Fprintf(tw, "one event to all of them: %s, plain loop %s, ratio %.2f\n", short(s.Time), short(s.Floor), s.Ratio)
	}
	return tw.Flush()
}

// WriteJSON writes the report as one line of JSON.
func (r GatewayReport) WriteJSON(w io.Writer) error { return json.NewEncoder(w).Encode(r) }
