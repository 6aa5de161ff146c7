package browser

import "testing"

// A refresh is slow while the quorum is being lost. That is when the overview must not fall behind.
func TestASlowRefreshDelaysOtherPagesButNotTheOverview(t *testing.T) {
	t.Parallel()
	tab := openConsole(t, "")
	tab.serve(startConsoleCluster(t).leader(t).URL())
	for path, want := range map[string]string{"": "2000", "subscriptions": "20000"} {
		tab.open(path)
		// By the page's clock, each request takes 5 s.
		tab.ask(`(() => {
			const { fetch, setTimeout } = window, now = Date.now;
			let ahead = 0;
			Date.now = () => now() + ahead;
			window.fetch = (...args) => fetch(...args).finally(() => (ahead += 5000));
			window.setTimeout = (run, delay) => {
				if (ahead > 0 && run.name === "update" && ` + find("#live") + `.textContent === "Live") window.pause = delay;
				return setTimeout(run, delay);
			};
		})()`)
		tab.await("window.pause")
		if got := tab.ask("window.pause"); got != want {
			t.Errorf("the page %q waits %s ms after a slow refresh, want %s", path, got, want)
		}
	}
}
