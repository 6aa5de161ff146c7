package sdk_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/release"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestProgramsAndPythonWorkersShowTheVersion(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	url := harness.Start(t, 1).URLs()[0]
	for _, args := range [][]string{{"--version"}, {"cluster", "status", "-o", "json"}} {
		if got := harness.Edri(t, url, nil, args...); !strings.Contains(got.Stdout, "v"+release.Version) {
			t.Errorf("%v: got %+v, want the version %s", args, got, release.Version)
		}
	}
	startPythonWorker(t, "EDRI_URL="+url)
	awaitWorkerOf(t, url, "python")
}

func showsVersion(t *testing.T, sdk harness.TypeScriptSDK) {
	url := harness.Start(t, 1).URLs()[0]
	startTypeScriptWorker(t, sdk, url, workerScript)
	awaitWorkerOf(t, url, "typescript")
}

func awaitWorkerOf(t *testing.T, url, language string) {
	t.Helper()
	ctx, api := harness.Within(t, time.Minute), harness.Connect(t, url)
	harness.WaitUntil(t, ctx, func() bool {
		workers, _ := api.Workers(ctx) // an error lists none
		return slices.ContainsFunc(workers, func(w client.ConnectedWorker) bool { return w.SDK == language+" "+release.Version })
	})
}
