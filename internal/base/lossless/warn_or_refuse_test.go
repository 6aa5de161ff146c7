package lossless

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/defaults"
)

func TestALossIsWarnedOfOnceAndRefusedOnlyInTheStrictMode(t *testing.T) {
	var logged strings.Builder
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))

	t.Setenv("EDRI_STRICT_VALUES", "")
	for range 2 {
		if data, err := Marshal("it", order{ID: "o", total: 7}, SameType); err != nil || string(data) != `{"id":"o"}` {
			t.Errorf("got %s, %v", data, err)
		}
	}
	if strings.Count(logged.String(), "/total") != 1 {
		t.Errorf("got %q, want one warning of the field", &logged)
	}
	if Admit(defaults.Undeclared, "it", []error{errors.New("declined")}, SameType) == nil {
		t.Error("a value that its reader cannot decode was admitted")
	}
	t.Setenv("EDRI_STRICT_VALUES", "1")
	if Admit(defaults.Undeclared, "it", order{total: 7}, SameType) == nil {
		t.Error("the strict mode admitted a loss")
	}
}
