# Cleanup after a cancel or a failure. ../README.md explains the fields.
- name: cancel-runs-finally
  workflow: finally
  do:
    - {during: stubborn, cancel: enough}
  status: canceled
  ledger: [finished, unlocked]
  history: [cancel.requested, step.completed stubborn, step.completed record, canceled]
  lost: [{status: canceled, ledger: [unlocked]}]

- name: cancel-spares-protected-code
  workflow: protected
  do:
    - cancel: enough
    - signal: go
  status: canceled
  ledger: [done]
  history: [cancel.requested, signal.received go, step.completed record, canceled]

- name: cancel-compensates-a-late-branch
  workflow: late-branch
  do:
    - {during: stubborn, cancel: enough}
  status: canceled
  ledger: [finished, undo]
  history: [cancel.requested, step.completed stubborn, step.completed record, canceled]
  lost: [{status: canceled}]

- name: failure-compensates-a-late-branch
  workflow: late-branch
  do:
    - {during: stubborn, signal: fail}
  status: failed
  error: {type: rejected, message: "no"}
  ledger: [finished, undo]
  history: [signal.received fail, step.completed stubborn, step.completed record, failed]
  lost: [{status: failed, error: {type: rejected, message: "no"}}]

- name: all-alternatives-fail
  workflow: any
  input: {type: full, final: true}
  status: failed
  error: {type: full, message: as asked, details: {code: 7}}
  ledger: [undo]
  history: [step.failed fail, step.failed fail, step.completed record, failed]

- name: continue-keeps-the-cancel
  workflow: ignore-cancel
  do:
    - cancel: enough
  status: canceled
  history: [cancel.requested, continued]

- name: cancel-meets-a-continue
  workflow: continue
  input: []
  do:
    - pause: true
    - {signal: item, input: a}
    - cancel: enough
    - resume: true
  status: canceled
  anyHistory: true
  modes: [plain, replay]

- name: reset-lets-a-child-refund
  workflow: trip
  do:
    - reset: echo
    - cancel: enough
  status: canceled
  ledger: [a, b, undo b, undo a, a, b, undo b, undo a]
  history: [step.completed echo, child.started, terminated]
  modes: [plain, replay]

- name: reset-before-a-spawn
  workflow: neighbour
  input: protected
  do:
    - reset: echo
  result: 1
  history: [step.completed echo, run.started, send.completed, timer.set, terminated]
  modes: [plain, replay]

- name: retried-run-counts-for-its-schedule
  workflow: echo
  do:
    - {retryScheduled: uncaught, input: {type: busy, final: false}}
  history: [completed]
  modes: [plain, replay]

- name: steps-in-a-task-group
  workflow: group
  input: [a, b]
  result: [a, b]
  unordered: true
  ledger: [a, b]
  history: [step.completed record, step.completed record, completed]
  modes: [plain, replay]
