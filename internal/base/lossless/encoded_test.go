package lossless

import (
	"bytes"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestALossIsRememberedAsLongAsItsJSON(t *testing.T) {
	data, _ := Marshal("it", order{ID: "longer than a tiny allocation", total: 7}, OwnType)
	runtime.GC()
	if err := Refusal(nil, data); !strings.Contains(fmt.Sprint(err), "it: /total") {
		t.Errorf("got %v, want a refusal", err)
	}
	if err := Refusal(bytes.Clone(data)); err != nil {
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
