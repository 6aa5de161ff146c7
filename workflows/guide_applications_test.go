package workflows_test

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// The code of docs/go/signals.md and docs/go/worker.md.

var Edited = workflows.NewSignal[string]("edited")

var Reindex = workflows.Define("reindex", 1, func(ctx workflows.Context, _ struct{}) (int, error) {
	edits, err := Edited.ReceiveBatch(ctx, workflows.BatchOptions{Max: 100, Quiet: 2 * time.Second, Within: 30 * time.Second})
	if err != nil {
		return 0, err
	}
	return UpdateIndex.Do(ctx, edits)
})

func sendEdit(ctx context.Context, c workflows.Client, user, edit string) error {
	signal, err := Edited.Message(edit)
	if err != nil {
		return err
	}
	_, err = Reindex.Start(ctx, c, struct{}{}, workflows.StartOptions{
		ID: "index-" + user, Conflict: workflows.ConflictUse, Signal: &signal, PassSignal: true,
	})
	return err
}

var UpdateIndex = workflows.NewStep("update-index", func(ctx context.Context, edits []string) (int, error) {
	time.Sleep(10 * time.Second)
	for _, edit := range edits {
		workflows.Effects(ctx).Emit("index", "edit.indexed", edit)
	}
	return len(edits), nil
})

func TestADebounceHandlesEachSignalOnceAndInOrder(t *testing.T) {
	inWorld(t, func(w *world) {
		var got, want string
		for i := range 40 {
			if err := sendEdit(w.Context(), w.Cluster, "7", fmt.Sprint(i)); err != nil {
				w.Fatal(err)
			}
			want += fmt.Sprintf(`"%d"`, i)
			time.Sleep(time.Duration(i%4) * time.Second)
			if i%9 == 0 {
				w.crash()
			}
		}
		time.Sleep(time.Hour)
		for _, e := range w.Stream("index") {
			got += string(e.Data)
		}
		if runs, _ := w.Runs(); got != want || len(runs) < 2 || len(runs) > 10 {
			w.Errorf("got %s in %d runs, want %s in a few", got, len(runs), want)
		}
	}, Reindex)
}

type tenantKey struct{}

func withTenant(ctx context.Context, work managers.Work, next func(context.Context) error) error {
	var memo struct{ Tenant string }
	if err := json.Unmarshal(work.Memo, &memo); err != nil {
		return fmt.Errorf("read the tenant of run %s: %w", work.Run, err)
	}
	return next(context.WithValue(ctx, tenantKey{}, memo.Tenant))
}

var perTenant = workflows.Options{Inherit: []string{"tenant"}, Around: []managers.Middleware{withTenant}}

func TestATenantReachesTheStepsOfAChild(t *testing.T) {
	look := workflows.NewStep("look", func(ctx context.Context, _ any) (string, error) {
		return fmt.Sprintf("%v %s", ctx.Value(tenantKey{}), workflows.Memo(ctx)), nil
	})
	child := workflows.Define("child", 1, look.Do, perTenant)
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, memo any) (string, error) {
		seen, err := child.RunChild(ctx, nil, workflows.ChildOptions{Memo: memo})
		return seen + typeOfError(err), nil
	}, perTenant)
	inWorld(t, func(w *world) {
		for memo, want := range map[string]string{
			`null`:             `acme {"tenant":"acme"}`,
			`{"own":1}`:        `acme {"own":1,"tenant":"acme"}`,
			`{"tenant":"new"}`: `new {"tenant":"new"}`,
			`"a note"`:         workflows.ErrorInvalid,
		} {
			start := workflows.Start{ID: "r", Type: "parent", Input: []byte(memo), Memo: []byte(`{"tenant":"acme","other":1}`)}
			if _, err := w.Start(start); err != nil {
				w.Fatal(err)
			}
			if got := completed[string](w, "r"); got != want {
				w.Errorf("child with memo %s: got %s, want %s", memo, got, want)
			}
		}
	}, parent, child)
}
