package lossless

import (
	"bytes"
	"cmp"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/defaults"
)

func TestALossIsRememberedAsLongAsItsJSON(t *testing.T) {
	t.Setenv("EDRI_STRICT_VALUES", "")
	data, _ := Marshal("it", order{ID: "longer than a tiny allocation", total: 7}, OwnType)
	runtime.GC()
	if err := Refusal(defaults.V07, nil, data); !strings.Contains(fmt.Sprint(err), "it: /total") {
		t.Errorf("got %v, want a refusal", err)
	}
	if err := cmp.Or(Refusal(defaults.V06, data), Refusal(defaults.V07, bytes.Clone(data))); err != nil {
		t.Error(err)
	}
	address := addressOf(data)
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); runtime.GC() {
		if _, kept := lossy.Load(address); !kept {
			return
		}
	}
	t.Error("the loss has outlived its JSON")
}
