package metrics

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	gometrics "github.com/armon/go-metrics"
	raftprom "github.com/armon/go-metrics/prometheus"
	"github.com/prometheus/client_golang/prometheus"
)

type collectingSink interface {
	gometrics.MetricSink
	prometheus.Collector
}

func librarySink(t testing.TB) *raftprom.PrometheusSink {
	sink, err := raftprom.NewPrometheusSinkFrom(raftprom.PrometheusOpts{Registerer: prometheus.NewRegistry()})
	if err != nil {
		t.Fatal(err)
	}
	return sink
}

// summariesOf returns value, count, sum and quantiles of each series.
func summariesOf(t *testing.T, sink collectingSink) map[string][]float64 {
	registry := prometheus.NewRegistry()
	registry.MustRegister(sink)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	found := map[string][]float64{}
	for _, f := range families {
		for _, m := range f.Metric {
			name := f.GetType().String() + " " + f.GetName() + " " + f.GetHelp()
			for _, l := range m.Label {
				name += " " + l.GetName() + "=" + l.GetValue()
			}
			found[name] = []float64{m.Gauge.GetValue(), m.Counter.GetValue(), float64(m.Summary.GetSampleCount()), m.Summary.GetSampleSum()}
			for _, q := range m.Summary.GetQuantile() {
				found[name] = append(found[name], q.GetQuantile(), q.GetValue())
			}
		}
	}
	return found
}

func TestSummariesOfRaftAreThoseOfTheLibrary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := newSampleSink(), librarySink(t)
		for _, sink := range []collectingSink{ours, theirs} {
			for i := range 400 {
				sink.SetGauge([]string{"raft", "last.index"}, float32(i))
				sink.IncrCounter([]string{"raft", "apply"}, 2)
				sink.IncrCounterWithLabels([]string{"raft", "logs"}, float32(i), []gometrics.Label{{Name: "peer_id", Value: "n1"}})
				sink.AddSample([]string{"raft", "a.b-c"}, float32(i+1)/100)
				sink.AddSampleWithLabels([]string{"raft", "rpc"}, float32(i*i), []gometrics.Label{{Name: "peer_id", Value: "n1"}})
				sink.AddSampleWithLabels([]string{"raft", "rpc"}, 0, []gometrics.Label{{Name: "peer_id", Value: "n2"}})
			}
		}
		for _, wait := range []time.Duration{0, 6 * time.Second, time.Minute} {
			time.Sleep(wait)
			got := summariesOf(t, ours)
			if len(got) != 6 {
				t.Fatalf("got %v, want six series", got)
			}
			for name, want := range summariesOf(t, theirs) {
				if len(got[name]) != len(want) {
					t.Fatalf("%s: got %v, want %v", name, got[name], want)
				}
				for i, g := range got[name] {
					if math.IsNaN(g) != math.IsNaN(want[i]) || math.Abs(g-want[i]) > want[i]/32 {
						t.Errorf("%s after %v: got %v, want %v", name, wait, got[name], want)
					}
				}
			}
		}
	})
}

func BenchmarkSampleOfRaft(b *testing.B) {
	key, labels := []string{"raft", "net", "rpcDecode"}, []gometrics.Label{{Name: "rpcType", Value: "AppendEntries"}}
	for name, sink := range map[string]collectingSink{"library": librarySink(b), "buckets": newSampleSink()} {
		b.Run(name, func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				sink.AddSampleWithLabels(key, float32(i*7919%1000), labels)
			}
		})
	}
}
