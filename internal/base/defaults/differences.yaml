# The differences between the versions of the defaults. make reference writes docs/reference/defaults.md from this table.
# Each test runs with both versions.

- subject: Mistakes
  version: "0.7"
  before: A value that would lose data, or an option that a call would misread, causes a warning.
  after: Each [warning](warnings.md) of the kind *mistake* is an error. That includes everything that `EDRI_STRICT_VALUES=1` refuses. A TypeScript worker with workflows also refuses to run on Bun.
  check: Fix the mistakes that your program logs, and run TypeScript workflows with Node.js.
  tests:
    - sdk/python/tests/flow/test_defaults_client.py test_mistakes_are_errors
    - sdk/typescript/test/defaults.mjs row("mistakes of a client"
    - client/warnings_test.go TestDefaultsOfLossyValues

- subject: Empty values
  version: "0.7"
  before: An empty value removes its condition, so `stream=""` reads all streams, and `expected=None` turns the check off.
  after: An empty name, an empty list of types, `undefined` in a match or filter, and an explicit `expected=None` are refused. In Go, an empty string still means that the field is not set.
  check: Leave an option out if you want no condition. Python also has `edri.ANY`, TypeScript's subscriptions have `remove`, and Go has `DismissAll` and `RedriveAll`.
  tests:
    - sdk/python/tests/flow/test_defaults_client.py test_empty_values_never_widen_a_call
    - sdk/typescript/test/defaults.mjs row("empty values"
    - client/defaults_test.go TestDefaultsOfEmptyValues

- subject: Buckets
  version: "0.7"
  before: A read of a bucket that does not exist looks like a missing key.
  after: Such a read is an error, which in Go wraps `client.ErrNoBucket`. The bucket `default` always counts as existing.
  check: Create each bucket before you read it.
  tests:
    - sdk/python/tests/flow/test_defaults_client.py test_a_missing_bucket_is_an_error
    - sdk/typescript/test/defaults.mjs row("buckets"
    - client/defaults_test.go TestDefaultsOfBuckets

- subject: Reads
  version: "0.7"
  before: A Go client's read can miss the latest writes of other clients.
  after: Reads are linearizable in all three languages. Calls that follow new events do not change.
  check: In Go, pass `client.AllowStale` for reads that must work without a majority of the nodes.
  tests:
    - sdk/python/tests/flow/test_defaults_client.py test_reads_are_linearizable
    - sdk/typescript/test/defaults.mjs row("reads"
    - client/defaults_test.go TestDefaultsOfReads

- subject: Duplicates
  version: "0.7"
  before: A commit drops a duplicate event, but applies its other changes again.
  after: A client's commit with a duplicate event and other changes fails, and names the duplicate. Commits of appends alone, and the effects of handlers and steps, do not change.
  check: If your program repeats such a commit, handle the error, or give the commit an idempotency key.
  tests:
    - sdk/python/tests/flow/test_defaults_client.py test_a_duplicate_fails_a_commit_that_has_other_changes
    - sdk/typescript/test/defaults.mjs row("duplicates"
    - client/defaults_test.go TestDefaultsOfDuplicates

- subject: Subscriptions
  version: "0.7"
  before: A subscription that a Go program creates begins with the next event.
  after: A new subscription begins at the first event in all three languages. Existing subscriptions keep their position.
  check: In Go, set `Start.Now` if a new subscription must skip the stored events.
  tests:
    - sdk/python/tests/flow/test_defaults_client.py test_a_new_subscription_begins_at_the_first_event
    - sdk/typescript/test/defaults.mjs row("subscriptions"
    - client/defaults_test.go TestDefaultsOfSubscriptions

- subject: Queues
  version: "0.7"
  before: The code's limits apply only when the queue is created. If an operator sets a concurrency limit or rate limit before the first use, edri ignores all limits in the code.
  after: The code's limits apply whenever a worker starts. A limit that an operator has set wins, and leaves the other limits alone.
  check: Limits from before feature level 7 count as an operator's. Run `edri queues reset` to [hand them to the code](../queues.md#operate-a-queue).
  tests:
    - sdk/python/tests/flow/test_defaults_worker.py test_the_limits_of_queues_apply_when_a_worker_starts
    - sdk/typescript/test/defaults.mjs row("queues"
    - workflows/defaults_test.go TestADeclaredWorkerAppliesItsQueueLimitsWhenItStarts

- subject: Cron
  version: "0.7"
  before: A step beyond its field is accepted, so `*/90 * * * *` fires every hour.
  after: Such a step is refused.
  check: Replace the expression with an interval.
  tests:
    - sdk/python/tests/flow/test_defaults_client.py test_a_cron_step_beyond_its_field_is_refused
    - sdk/typescript/test/defaults.mjs row("cron"
    - client/warnings_test.go TestDefaultsOfCronSteps

- subject: Starts
  version: "0.7"
  before: A start with the conflict policy `use` returns any open run with its id, even a run of another workflow.
  after: Such a start fails with `exists` if the run belongs to another workflow.
  check: Give each workflow its own prefix for run ids.
  tests:
    - sdk/python/tests/flow/test_defaults_client.py test_a_start_never_uses_a_run_of_another_workflow
    - sdk/typescript/test/defaults.mjs row("starts"
    - client/defaults_test.go TestDefaultsOfStarts
    - workflows/defaults_test.go TestConflictUseJoinsAnotherWorkflowOnlyWithoutTheDeclaration

- subject: Pydantic
  version: "0.7"
  before: All fields of a model arrive as set, so `exclude_unset` does not leave any out.
  after: In inputs and results inside a run, an unset field whose default is `None` stays unset. A client's start still sends all fields.
  check: Code that reads such a value as a plain `dict`, or in another language, must allow for missing fields.
  tests:
    - sdk/python/tests/flow/test_unset.py test_models_keep_their_unset_fields_inside_a_run
