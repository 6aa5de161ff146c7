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
  after: An empty name, an empty list of types, `undefined` in a match or filter, and an explicit `expected=None` are refused. In Go, an empty string or a nil slice still means that the field is not set.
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

- subject: Deleted subscriptions
  version: "0.7"
  before: If you delete one subscription, its whole Python or TypeScript worker ends. A node runs the Go manager of that subscription again.
  after: Only [that handler ends](delivery/subscriptions.md#deleted-subscriptions). A worker with no other work still ends with `not_found`. In Go, the error wraps `managers.ErrDeleted`. After a restore, a worker creates its missing subscriptions without a restart.
  check: If you delete a subscription to make a handler start over, restart its worker afterwards.
  tests:
    - sdk/python/tests/flow/test_consumers.py test_a_deleted_subscription_ends_only_its_handler
    - sdk/typescript/test/consumers.mjs row(`deleted subscriptions
    - client/defaults_consumers_test.go TestDefaultsOfDeletedSubscriptions

- subject: Hung handlers
  version: "0.7"
  before: "`consume` and Go's managers wait for ever for a handler that ignores its timeout. In a Python App, such a handler keeps its thread's place."
  after: They fail with `deadline_exceeded` once [every handler is overdue](delivery/attempts.md#hung-handlers) by a further timeout. When they stop, they do not wait for such a handler. A Python App replaces the handler's thread.
  check: Choose a timeout above your handler's longest time. In an App, a hung call may overlap with later calls, even with `concurrency=1`. In Python, handlers run on daemon threads, so pass `daemon=False` to a thread that a handler starts and that must outlive the program's main thread.
  tests:
    - sdk/python/tests/flow/test_consumers.py test_consume_raises_if_all_handlers_hang
    - sdk/typescript/test/consumers.mjs row("hung handlers"
    - client/defaults_consumers_test.go TestDefaultsOfHungHandlers

- subject: Watches
  version: "0.7"
  before: A Python or TypeScript watch begins at its first iteration. A Go watch begins late if it gets no answer within 5 seconds.
  after: A watch [reports every later write](sdk/calls-keys.md#watch) of the same client, or fails.
  check: The blocking Python client and Go wait for the cluster when you create a watch without a start. Create the watch after any writes that it should not report.
  tests:
    - sdk/python/tests/flow/test_consumers.py test_a_watch_sees_the_writes_before_its_first_iteration
    - sdk/typescript/test/consumers.mjs row("writes before a watch's first iteration"
    - client/defaults_consumers_test.go TestDefaultsOfWatches

- subject: Following
  version: "0.7"
  before: In Python and TypeScript, `follow` and its batches go on after you close the client.
  after: The iteration ends when you close the client, as a watch does.
  check: Keep the client open for as long as you iterate.
  tests:
    - sdk/python/tests/flow/test_consumers.py test_follow_ends_with_a_declared_client
    - sdk/typescript/test/consumers.mjs row("follow after its client is closed"

- subject: Lost events
  version: "0.7"
  before: If retention deletes events that a subscription has not handled, that raises an alarm only if the subscription has the default `max_hold_age` and `max_hold_bytes`.
  after: Such a [loss](delivery/losses.md#losses) raises an alarm with any limits, and so fails `edri cluster status --check`.
  check: If a subscription may lose events, set its `on_loss` to `allow`.
  tests:
    - sdk/python/tests/flow/test_losses.py test_a_declared_subscription_asks_for_an_alarm
    - sdk/typescript/test/defaults.mjs row("lost events"
    - client/losses_test.go TestDefaultsOfLostEvents

- subject: Waits for a subscription
  version: "0.7"
  before: Python's `wait_handled` lists a lost event only if you pass that event's position.
  after: It also lists earlier lost events, including purged events, until you dismiss their loss.
  check: If your code treats any listed position as a failure, look for your own event's position instead.
  tests:
    - sdk/python/tests/flow/test_losses.py test_only_a_declared_wait_lists_earlier_losses

- subject: Queues
  version: "0.7"
  before: The code's limits apply only when the queue is created. If an operator sets a concurrency limit or rate limit before the first use, edri ignores all limits in the code.
  after: The code's limits apply whenever a worker starts. A limit that an operator has set wins, and leaves the other limits alone.
  check: Limits from before feature level 7 count as an operator's. Run `edri queues reset` to [hand them to the code](../guides/workflows/queues-operate.md#operate-a-queue).
  tests:
    - sdk/python/tests/flow/test_defaults_worker.py test_the_limits_of_queues_apply_when_a_worker_starts
    - sdk/typescript/test/defaults.mjs row("queues"
    - workflows/defaults_test.go TestADeclaredWorkerAppliesItsQueueLimitsWhenItStarts

- subject: Deploys
  version: "0.7"
  before: New code can change, skip or drop an unfinished call or an open wait for an event. edri pauses the run only for two suspicious changes.
  after: Each such change pauses the run, until you [say whether it is the same work](../operate/workflows/change-code.md). One answer covers all runs of the workflow.
  check: Run `edri workflow check` before each deploy, and give the answers that it asks for.
  tests:
    - workflows/deploy_test.go TestOnlyTheDefaultsOf07PauseForAnyChangedCall
    - sdk/conformance/scenarios/deploys.yaml removed-wait-is-other-work

- subject: Permits of paused runs
  version: "0.7"
  before: If a failure or a deploy pauses a run, its steps keep their queue permits, and other runs wait for them.
  after: Other runs get these permits. If the pause interrupts a step that has a permit, the run's running steps each lose an attempt, as after a lost worker.
  check: If you limit the attempts of such steps, allow for an interrupted attempt.
  tests:
    - workflows/permit_pause_test.go TestARunThatADeployPausesFreesItsPermitsOnlyWithTheDeclaration
    - workflows/permit_pause_test.go TestAStepThatAPanicInterruptsLosesItsAttemptOnlyWithTheDeclaration

- subject: Signals in a replay
  version: "0.7"
  before: If new code takes more or fewer signals in a replay, the run is paused only if a finished call's input changes too.
  after: Any other number pauses the run.
  check: Use a `version` block to add or remove a wait for a signal that runs have already received.
  tests:
    - workflows/deploy_test.go TestAReplayThatTakesOtherSignalsPausesItsRun

- subject: Version blocks
  version: "0.7"
  before: A run that waits for a signal without a timeout executes a new `version` block before that wait.
  after: "`version` returns the old version at every place that the run has passed."
  check: If waiting runs must execute the new block, put it after the wait.
  tests:
    - workflows/deploy_test.go TestVersionIsOldBeforeAWaitThatTheRunHasReached
    - sdk/conformance/scenarios/deploys.yaml version-before-a-wait-is-old

- subject: Handles of runs
  version: "0.7"
  before: After continue-as-new, a query with the handle of the start reads the old run. A signal, update or cancel fails with `run_ended`.
  after: These four calls follow the run through continue-as-new, retries and resets, as a wait does. The client's declaration decides.
  check: To query an earlier run on purpose, use the command line or a client without the declaration.
  tests:
    - sdk/python/tests/flow/test_handles.py test_a_handle_follows_its_run
    - sdk/typescript/test/defaults.mjs row("handles"
    - client/defaults_handles_test.go TestDefaultsOfHandles

- subject: Open work of a run that succeeds
  version: "0.7"
  before: A run that returns or continues as new drops its open steps and requests, and terminates its children.
  after: The run [waits for that work](workflows/endings.md#a-run-that-succeeds), for at most its grace period. It cancels the children that have lost a race.
  check: Cancel background work that should end with the run, or give such a child a close policy.
  tests:
    - sdk/conformance/scenarios/settling.yaml settle-open-step
    - workflows/settle_test.go TestARunThatSucceedsWaitsForItsOpenWork

- subject: Children of a run that fails
  version: "0.7"
  before: A failure or a reset terminates the children that have no close policy, so their compensations do not run.
  after: These children are canceled. A failing run waits for them and for its canceled steps. After continue-as-new, a child waits for an ending child with the same id.
  check: One failure in a fan-out undoes its open siblings. To prevent that, wait for all children, or set the close policy `terminate`.
  tests:
    - sdk/conformance/scenarios/settling.yaml settle-failure-cancels-a-child
    - workflows/settle_test.go TestAnEndingCancelsTheChildren

- subject: Timeouts of runs
  version: "0.7"
  before: A run's timeout stops it without its compensations, and starts again after continue-as-new.
  after: The timeout [cancels the run](workflows/endings.md#a-run-that-exceeds-its-timeout), and stops it only after the grace period. A paused child can delay that by a day if the run owes compensations. Continue-as-new does not extend the time.
  check: Choose a grace period in which your compensations can finish. Remove the timeout from a workflow that continues as new for ever.
  tests:
    - sdk/conformance/scenarios/settling.yaml settle-timeout-compensates
    - workflows/settle_test.go TestATimeoutCancelsTheRun

- subject: Terminated runs
  version: "0.7"
  before: A terminated run does not report its open steps and requests.
  after: They are listed as the [unfinished work](../operate/workflows/unfinished-work.md) `call_open`, or as `call_interrupted` if a reset has ended the run.
  check: If your workflow is safe to stop at any time, add `edri.canceled` to its option `expected_errors`.
  tests:
    - workflows/settle_test.go TestATerminationListsTheOpenCalls

- subject: Failures of background tasks
  version: "0.7"
  before: If workflow code fails in a task, promise or coroutine that nobody awaits, the run can complete without a report.
  after: The run still completes, but lists the [unfinished work](../operate/workflows/unfinished-work.md) `branch_failure_unread`.
  check: If such a failure or timeout is harmless, catch it inside the task.
  tests:
    - workflows/branch_failure_test.go TestTheUnreadFailureOfABranchIsListed
    - sdk/python/tests/flow/test_branch_failures.py test_the_unread_failure_of_a_task_is_listed
    - sdk/typescript/test/branch-failures.ts the unread failure of a promise

- subject: Canceled loops
  version: "0.7"
  before: In Python and TypeScript, a cancellation does not reach code that continues as new without waiting. The run drops its open steps, including its cleanup.
  after: The run cancels its tasks and the steps that it has just called. It waits for its cleanup steps.
  check: Protect a step that must run after a cancellation with `without_cancel` or `withoutCancel`.
  tests:
    - sdk/python/tests/flow/test_canceled_loop.py test_a_canceled_loop_starts_no_step
    - sdk/typescript/test/canceled-loop.ts a canceled loop starts no step

- subject: Queued steps in a divergence
  version: "0.7"
  before: If a replay differs from the history at a step with a queue, the message and its details call that step `permit.asked`.
  after: They call it `queued step`.
  check: Update scripts that search these messages for `permit.asked`.
  tests:
    - workflows/deploy_queued_test.go TestADivergenceNamesAQueuedStep

- subject: Large results of steps
  version: "0.7"
  before: The code gets an error about a result that is too large. The run is paused only if the code does not react to that error.
  after: Such a result always pauses the run at its step.
  check: If your code catches `edri.too_large` from a step, check the size inside the step instead.
  tests:
    - sdk/conformance/scenarios/settling.yaml settle-large-result-pauses
    - workflows/settle_test.go TestAResultThatIsTooLargePausesTheRunAtItsStep

- subject: Signals in TypeScript
  version: "0.7"
  before: A `receive` takes the next signal even if it has lost a `Promise.race`, or if no code awaits it.
  after: A `receive` takes a signal only while code waits for it.
  check: If a `.then` callback must still run after its promise has lost a race, await that promise again. To poll for a signal, use `tryReceive` instead of a race with a settled promise.
  tests:
    - sdk/typescript/test/defaults.mjs row("signals in races"

- subject: Results of TypeScript steps
  version: "0.7"
  before: Effects that a step returns become its result, and are not committed.
  after: A result that is an effect, or a list with an effect, pauses the run.
  check: Pass effects to `attempt.commit`. If a step returns them as data, wrap them in an object.
  tests:
    - sdk/typescript/test/defaults.mjs row("effects that a step returns"

- subject: Compensations in Python
  version: "0.7"
  before: A compensating step sees the changes that code makes to its arguments after `flow.compensate`.
  after: The arguments are encoded when the step is registered.
  check: If you fill in an argument later on purpose, register a function that calls the step.
  tests:
    - sdk/python/tests/flow/test_interpreter.py test_a_compensation_gets_its_arguments_as_they_were_registered

- subject: Cleanup in Python
  version: "0.7"
  before: An `except` block is cleanup only before a bare `raise`. The garbage collector can start a step, or decide when an async generator is closed.
  after: Any `raise` makes an `except` block cleanup. The collector starts no step, and an async generator that an object has stored is closed when the run ends.
  check: A cancel now waits for the steps in these blocks. Use `contextlib.aclosing` to close a stored generator earlier.
  tests:
    - sdk/python/tests/flow/test_interpreter.py test_an_except_that_ends_in_any_raise_is_cleanup
    - sdk/python/tests/flow/test_interpreter.py test_the_collector_does_not_decide_when_a_generator_is_closed
    - sdk/python/tests/flow/test_interpreter.py test_the_collector_starts_no_step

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
  after: Such a start fails with `exists` if the run belongs to another workflow. That includes the starts of a schedule or a subscription's target that the program defines.
  check: Give each workflow its own prefix for run ids.
  tests:
    - sdk/python/tests/flow/test_defaults_client.py test_a_start_never_uses_a_run_of_another_workflow
    - sdk/typescript/test/defaults.mjs row("starts"
    - client/defaults_test.go TestDefaultsOfStarts
    - workflows/defaults_test.go TestConflictUseJoinsAnotherWorkflowOnlyWithoutTheDeclaration

- subject: Spawns
  version: "0.7"
  before: A spawn with the conflict policy `use` returns a run that is being canceled, and starts nothing.
  after: Such a spawn fails with `edri.exists`, unless it has `pass_signal`.
  check: Handle that error if you cancel spawned runs and use their ids again.
  tests:
    - workflows/send_canceled_test.go TestASpawnUsesARunThatIsBeingCanceledOnlyWithoutTheDeclaration

- subject: Errors of steps
  version: "0.7"
  before: A step that raises a handler's `Reject` or `Retry` is retried by its policy, as after any other error.
  after: "`Reject` ends the step's attempts, and `Retry` sets the wait before the next attempt. In Go, they are `managers.Reject` and `managers.RetryAfter`."
  check: Look for code that your steps share with handlers.
  tests:
    - sdk/conformance/scenarios/errors.yaml reject-ends-attempts
    - workflows/task_rules_test.go TestAStepFollowsRejectAndRetryAfter

- subject: Delayed events
  version: "0.7"
  before: A delayed event that reuses an id is refused or dropped. Canceling an event that has come fails the commit with `not_found`.
  after: Each due time makes [another event](../guides/delayed-events.md), so an event with your own id is appended as `ID@TIME`. Canceling an event that has come is no error.
  check: Look for code that reads a delayed event's id, or that relies on `not_found`. In a call that you may repeat, give a time instead of a delay. Finish such repeats before you switch, because an event that has come under its plain id is no duplicate of `ID@TIME`.
  tests:
    - sdk/python/tests/flow/test_work_rules.py test_delayed_events
    - sdk/typescript/test/defaults.mjs row("delayed events"
    - client/defaults_work_test.go TestDefaultsOfDelayedEvents

- subject: Updates
  version: "0.7"
  before: An update that reuses an id gets the first update's answer, even if its name differs.
  after: An update that reuses an id with another name fails with `id_conflict`.
  check: Give each update its own id.
  tests:
    - sdk/python/tests/flow/test_work_rules.py test_updates
    - sdk/typescript/test/defaults.mjs row("updates"
    - client/defaults_work_test.go TestDefaultsOfUpdates

- subject: Heartbeats
  version: "0.7"
  before: A step keeps running while its worker is cut off, although another worker may have taken it over.
  after: A step is told to stop if its worker has not reached the cluster for the step's heartbeat timeout, and for at least 3 seconds.
  check: Choose a heartbeat timeout above the outages that the step should outlast.
  tests:
    - sdk/python/tests/flow/test_work_rules.py test_a_step_stops_if_its_worker_hears_no_node
    - sdk/typescript/test/defaults.mjs row("a worker that hears no node"
    - workflows/task_rules_test.go TestAStepStopsIfItsWorkerIsCutOff

- subject: Commits in kept tunnels
  version: "0.7"
  before: A commit covers every message that the handler has received. In Go, a `Receive` loop also saves its progress after each message.
  after: Only a commit saves progress. If several messages are open, a commit must [name the last one that it covers](../guides/delivery/tunnels-retries.md#read-ahead), or the attempt fails.
  check: Name a message in each commit that can follow several, also if the handler has ignored some of them. In Go, call `Commit` after each message.
  tests:
    - integration/tests/sdk/tunnel_drawn_test.go TestDrawnConversationsInGo
    - integration/tests/sdk/tunnel_drawn_test.go TestDrawnConversationsInPython
    - integration/tests/sdk/tunnel_drawn_test.go playsDrawnConversations

- subject: Retries of kept tunnels
  version: "0.7"
  before: A retry's first replies are dropped as repeats, even if they differ from those that the caller has.
  after: The replies are compared. If they differ, the caller is told that [the answer starts again](../guides/delivery/tunnels-retries.md#when-the-answer-starts-again), or gets an error. The handler's declaration decides. A site's declaration adds the server-sent event `restart`.
  check: If your handler's replies can vary, let its callers accept restarts. Pass a reply that follows its commit to that commit instead.
  tests:
    - integration/tests/sdk/tunnel_drawn_test.go TestDrawnConversationsInGo
    - integration/tests/sdk/tunnel_drawn_test.go TestDrawnConversationsInPython
    - integration/tests/sdk/tunnel_drawn_test.go playsDrawnConversations
    - gateway/tunnel_defaults_test.go TestDefaultsOfTunnels

- subject: Closing a kept tunnel
  version: "0.7"
  before: Closing the tunnel cancels its handler, and discards the messages that it has not committed.
  after: Closing ends the input, and [the handler finishes](../guides/delivery/tunnels.md#leave-or-abort-a-tunnel). The declaration of the caller, or of the gateway's site, decides.
  check: Abort the tunnel if its input is incomplete, or if its handler would never finish by itself.
  tests:
    - integration/tests/sdk/tunnel_drawn_test.go TestDrawnConversationsInGo
    - integration/tests/sdk/tunnel_drawn_test.go TestDrawnConversationsInPython
    - integration/tests/sdk/tunnel_drawn_test.go playsDrawnConversations
    - gateway/tunnel_defaults_test.go TestDefaultsOfTunnels

- subject: Pydantic
  version: "0.7"
  before: All fields of a model arrive as set, so `exclude_unset` does not leave any out.
  after: In inputs and results inside a run, an unset field whose default is `None` stays unset. A client's start still sends all fields.
  check: Code that reads such a value as a plain `dict`, or in another language, must allow for missing fields. The shorter JSON is another input, so a new run that repeats an older run gives such a call another effect id. Finish any repeated starts with the same `cause` first, and take a backup after the deploy.
  tests:
    - sdk/python/tests/flow/test_unset.py test_models_keep_their_unset_fields_inside_a_run

- subject: Statuses under `with`
  version: "0.7"
  before: A gateway ignores the status of a response under `with`, and shows the page with the response's data.
  after: A status of 400 or more becomes the page's status, and the client gets an error page.
  check: If a page shows the data of such a response, let the handler respond without a status.
  tests:
    - gateway/reply_test.go TestDefaultsOfAStatusUnderWith

- subject: Optional requests without their cookie
  version: "0.7"
  before: A gateway responds with 422 if an `optional request` under `with` requires a cookie that the client has not sent.
  after: The gateway does not ask the handler, and shows the page without that entry.
  check: If the handler decides who may see the page, remove the word `optional`.
  tests:
    - gateway/reply_test.go TestDefaultsOfAnOptionalRequestWithoutItsCookie

- subject: Static files
  version: "0.7"
  before: A gateway responds with 404 for a static directory's URL, and for the files in `.well-known`.
  after: A directory's URL serves its `index.html`, and the files in `.well-known` are served.
  check: Make sure that these files may be public. If your guard decides by the path, it must treat `/admin/` like `/admin/index.html`.
  tests:
    - gateway/reply_test.go TestDefaultsOfStaticFiles

- subject: Empty inputs of a form
  version: "0.7"
  before: A gateway omits an empty input from an array unless the items may be empty strings, so the later values move forward.
  after: Each value keeps its index. An empty input before a value becomes `null`, or the form is rejected.
  check: Allow `null` as an item if users may skip a row. Remove an empty hidden input that precedes a group of checkboxes.
  tests:
    - gateway/internal/receive/data_test.go TestDefaultsOfEmptyInputsInAnArray
