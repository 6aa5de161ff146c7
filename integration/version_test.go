package integration

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/release"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestProgramsAndPythonWorkersShowTheVersion(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	url := start(t, 1).URLs()[0]
	for _, args := range [][]string{{"--version"}, {"cluster", "status", "-o", "json"}} {
		if got := edri(t, url, nil, args...); !strings.Contains(got.stdout, "v"+release.Version) {
			t.Errorf("%v: got %+v, want the version %s", args, got, release.Version)
		}
	}
	startPythonWorker(t, "EDRI_URL="+url)
	awaitWorkerOf(t, url, "python")
}

func (sdk typeScriptSDK) showsVersion(t *testing.T) {
	url := start(t, 1).URLs()[0]
	sdk.worker(t, url, workerScript)
	awaitWorkerOf(t, url, "typescript")
}

func awaitWorkerOf(t *testing.T, url, language string) {
	t.Helper()
	ctx, api := within(t, time.Minute), connect(t, url)
	waitUntil(t, ctx, func() bool {
		workers, _ := api.Workers(ctx) // an error lists none
		return slices.ContainsFunc(workers, func(w client.ConnectedWorker) bool { return w.SDK == language+" "+release.Version })
	})
}
