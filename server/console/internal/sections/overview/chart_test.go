package overview

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
)

func TestAChartShowsRatesOfAnHour(t *testing.T) {
	t.Parallel()
	var samples []client.RateSample
	for i := range 360 {
		samples = append(samples, client.RateSample{End: time.Unix(int64(10*i), 0), Interval: 10 * time.Second, Events: 50})
	}
	samples[7].Events, samples[359].Events, samples[100].CommitP99 = 6050, 25, 3*time.Millisecond
	charts := chartsOf(samples)
	if c := charts[0]; c.Now != "2.5" || c.Peak != "105" || c.Span != "1 h" || len(c.Bands) != chartPoints || charts[3].Peak != "3" {
		t.Errorf("got %+v", charts)
	}
	for _, c := range append(chartsOf(samples[:1]), chartsOf(nil)...) {
		if strings.Contains(c.Line, "NaN") {
			t.Errorf("got %+v", c)
		}
	}
}
