package lossless

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
)

func TestAToleratedLossIsWarnedOfOnce(t *testing.T) {
	var logged strings.Builder
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))

	lossy := order{ID: "o", total: 7}
	data, err := Marshal("it", lossy, SameType)
	if err != nil || string(data) != `{"id":"o"}` || logged.Len() > 0 {
		t.Errorf("got %s, %v, and the log %q", data, err, &logged)
	}
	TolerateEncoded(nil, data)
	if !strings.Contains(logged.String(), "/total") {
		t.Errorf("got %q, want a warning of the field", &logged)
	}
	if err := Tolerate("it", lossy, SameType); err != nil || strings.Count(logged.String(), "/total") != 1 {
		t.Errorf("got %v and %q, want one warning of the field", err, &logged)
	}
	if Tolerate("it", []error{errors.New("declined")}, SameType) == nil {
		t.Error("a value that its reader cannot decode was tolerated")
	}
}
