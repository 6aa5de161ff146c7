package cron

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/base/slow"
)

// zoneDir is where these tests put zones of their own. Package time reads ZONEINFO once.
var zoneDir string

func TestMain(m *testing.M) {
	os.Exit(func() int {
		dir, err := os.MkdirTemp("", "edri-zones-")
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		defer os.RemoveAll(dir)
		zoneDir = dir
		if err := os.Setenv("ZONEINFO", dir); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		return m.Run()
	}())
}

// setZone gives a zone the rules of a TZ string, as RFC 8536 writes them: without any change
// of the past, and the string in the footer.
func setZone(t *testing.T, name, rules string) {
	t.Helper()
	block := func(size int) []byte {
		b := append([]byte("TZif2"), make([]byte, 15)...)
		for _, count := range []uint32{0, 0, 0, 0, 1, 4} { // one type of local time, with a name of 4 bytes
			b = binary.BigEndian.AppendUint32(b, count)
		}
		return append(append(b, make([]byte, size)...), "UTC\x00"...)
	}
	const localTime = 6
	data := append(block(localTime), block(localTime)...)
	data = append(data, "\n"+rules+"\n"...)
	if err := os.WriteFile(filepath.Join(zoneDir, name), data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// The rules of a zone change while a schedule waits: it fires at the new time, once, also if
// that has just passed.
func TestSchedulesFollowTheRulesOfTheirZone(t *testing.T) {
	slow.Test(t)
	for name, c := range map[string]struct {
		rules   string
		restart bool
		want    string // the first fire
	}{
		"unchanged":        {"<X>-1", false, "02:00:00"},
		"earlier":          {"<X>-1:30", false, "01:30:00"},
		"later":            {"<X>-0:30", false, "02:30:00"},
		"at a new leader":  {"<X>-1:30", true, "01:30:00"},
		"has just passed":  {"<X>-2:00", false, "01:00:00"},
		"passed yesterday": {"<X>-4:00", false, "23:00:00"},
	} {
		t.Run(name, func(t *testing.T) {
			bubbled(t, func(t *testing.T, s *shop) {
				zone := "Moving" + filepath.Base(t.Name())
				setZone(t, zone, "<X>-1")
				s.Must(create("a", &edriv1.ScheduleSpec{Cron: "0 3 * * *", Zone: zone, Action: appendTo("ticks")}))
				s.run(func() {
					synctest.Wait()
					if got := s.of("a").Next; got != epoch2026.Add(2*time.Hour).UnixNano() {
						t.Errorf("next %v", time.Unix(0, got).UTC())
					}
					time.Sleep(time.Hour + time.Second)
					setZone(t, zone, c.rules)
					if !c.restart {
						time.Sleep(22*time.Hour + 30*time.Minute)
					}
				})
				s.run(func() { time.Sleep(22*time.Hour + 30*time.Minute) })
				got := s.history("ticks")
				if len(got) == 0 || got[0] != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
				wantHistory(t, s, "schedule/a")
			})
		})
	}
}
