package lossless

import (
	"encoding/json"
	"log/slog"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

type (
	cents    int
	Address  struct{ City string }
	customer struct {
		Address
		Credit int
	}
)

func (c *cents) MarshalJSON() ([]byte, error) { return json.Marshal(float64(*c) / 100) }

func (c *cents) UnmarshalJSON(data []byte) error {
	var amount float64
	err := json.Unmarshal(data, &amount)
	*c = cents(amount * 100)
	return err
}

func (a *Address) UnmarshalJSON(data []byte) error {
	type plain Address
	return json.Unmarshal(data, (*plain)(a))
}

func TestALostTimeZoneIsLoggedButNotRefused(t *testing.T) {
	var logged strings.Builder
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	err = Check(time.Date(2020, 3, 1, 9, 0, 0, 0, zone), SameType)
	if err != nil || !strings.Contains(logged.String(), "Europe/Berlin") {
		t.Errorf("got %v, and the log %q", err, &logged)
	}
}
