package event

import (
	"math"
	"strings"
	"testing"
	"time"
)

func TestParseTime(t *testing.T) {
	t.Parallel()
	utc := func(hour, minute, second, nano int) time.Time {
		return time.Date(2026, 12, 18, hour, minute, second, nano, time.UTC)
	}
	for text, want := range map[string]time.Time{
		"2026-12-18":                     utc(0, 0, 0, 0),
		"2026-12-18 10:00":               utc(10, 0, 0, 0),
		"2026-12-18T10:00":               utc(10, 0, 0, 0),
		"2026-12-18 10:00:01.5":          utc(10, 0, 1, 5e8),
		"2026-12-18 10:00+01:00":         utc(9, 0, 0, 0),
		"2026-12-18 10:00:00Z":           utc(10, 0, 0, 0),
		"2026-12-18T10:00:00-02:00":      utc(12, 0, 0, 0),
		"2026-12-18T10:00:00.000000001Z": utc(10, 0, 0, 1),
	} {
		if got, err := ParseTime(text); err != nil || !got.Equal(want) {
			t.Errorf("%q: %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", " ", "2026-12-18 ", "2026-02-30", "18.12.2026", "10:00", "2026-12-18 25:00", "1d", "2026-12-18 10:00 CET"} {
		if got, err := ParseTime(text); CodeOf(err) != CodeInvalid || !strings.Contains(err.Error(), quote(text)) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

func TestParseDuration(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{
		"1d": day, "2w": 14 * day, "1h30m": 90 * time.Minute, "1d12h": 36 * time.Hour, "1w1d1h1m1s1ms": 8*day + time.Hour + time.Minute + time.Second + time.Millisecond,
		"0.1d": 144 * time.Minute, "1.5w": 252 * time.Hour, "0": 0, "0d": 0, "-1h": -time.Hour, "+5s": 5 * time.Second, "100µs": 100 * time.Microsecond,
		"106751d": 106751 * day, "-2562047h47m16.854775808s": math.MinInt64,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%q: %v, %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{
		"", "1", "d", "1d2w", "1d1d", "-1d", "1d-1h", "1d+1h", "1h2d", "1 d", "1y", "106752d", "106751d24h", "15251w", "1.2.3d", "2026-12-18",
	} {
		if got, err := ParseDuration(text); CodeOf(err) != CodeInvalid || !strings.Contains(err.Error(), quote(text)) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

func TestParsePastAndAhead(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 18, 10, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		text        string
		past, ahead time.Time
	}{
		{"1d", now.AddDate(0, 0, -1), now.AddDate(0, 0, 1)},
		{"0s", now, now},
		{"2027-01-01", now.AddDate(0, 0, 14).Add(-10 * time.Hour), now.AddDate(0, 0, 14).Add(-10 * time.Hour)},
	} {
		past, err := ParsePast(c.text, now)
		if err != nil || !past.Equal(c.past) {
			t.Errorf("past %q: %v, %v, want %v", c.text, past, err, c.past)
		}
		ahead, err := ParseAhead(c.text, now)
		if err != nil || !ahead.Equal(c.ahead) {
			t.Errorf("ahead %q: %v, %v, want %v", c.text, ahead, err, c.ahead)
		}
	}
	if _, err := ParsePast("-1h", now); err == nil || !strings.Contains(err.Error(), `"-1h" is neither a time`) || !strings.Contains(err.Error(), "how long ago") {
		t.Errorf("-1h: %v", err)
	}
}

// Without an offset a time is local to the zone.
func TestParseAheadIn(t *testing.T) {
	t.Parallel()
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 12, 18, 10, 0, 0, 0, time.UTC)
	for text, want := range map[string]time.Time{
		"2027-06-01 10:00":          time.Date(2027, 6, 1, 8, 0, 0, 0, time.UTC),
		"2027-06-01":                time.Date(2027, 5, 31, 22, 0, 0, 0, time.UTC),
		"2027-06-01 10:00Z":         time.Date(2027, 6, 1, 10, 0, 0, 0, time.UTC),
		"2027-06-01T10:00:00-02:00": time.Date(2027, 6, 1, 12, 0, 0, 0, time.UTC),
		"1d":                        now.AddDate(0, 0, 1),
	} {
		if got, err := ParseAheadIn(text, now, berlin); err != nil || !got.Equal(want) {
			t.Errorf("%q: %v, %v, want %v", text, got, err, want)
		}
	}
	if got, err := ParseAheadIn("2027-03-28 02:30", now, berlin); err == nil || !strings.Contains(err.Error(), "clocks skip it") {
		t.Errorf("a time that clocks skip: %v, %v", got, err)
	}
}

func TestFormatDays(t *testing.T) {
	t.Parallel()
	for want, d := range map[string]time.Duration{
		"0s": 0, "1h30m": 90 * time.Minute, "1d": 24 * time.Hour, "7d": 168 * time.Hour, "36h": 36 * time.Hour, "-24h": -24 * time.Hour,
	} {
		if got := FormatDays(d); got != want {
			t.Errorf("%v is written %q, want %q", d, got, want)
		}
	}
}

func TestFormatDuration(t *testing.T) {
	t.Parallel()
	for d, want := range map[time.Duration]string{
		0: "0s", time.Hour: "1h", 90 * time.Minute: "1h30m", 10 * time.Second: "10s", time.Hour + time.Second: "1h0m1s", 10 * time.Minute: "10m", 250 * time.Millisecond: "250ms",
	} {
		if got := FormatDuration(d); got != want {
			t.Errorf("%v: %q, want %q", d, got, want)
		}
	}
}

func FuzzParseDuration(f *testing.F) {
	for _, s := range []string{"1w2d3h", "0.1d", "-1h", "1d1d", "106751d23h"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, err := ParseDuration(text)
		if err != nil {
			return
		}
		if old, err := time.ParseDuration(text); err == nil && old != d {
			t.Fatalf("%q: %v, and by Go %v", text, d, old)
		} else if err != nil && d < 0 {
			t.Fatalf("%q: %v", text, d)
		}
		if again, err := ParseDuration(FormatDuration(d)); err != nil || again != d {
			t.Fatalf("%q: %v, written %q, read %v, %v", text, d, FormatDuration(d), again, err)
		}
	})
}
