# Children, cancel, compensation and continue-as-new. ../README.md explains the fields.
- name: parent
  workflow: parent
  result: [2, rejected]
  history: [child.started, child.completed, child.started, child.failed, completed]

- name: children
  workflow: children
  input: [2, 0, 1]
  result: [2, 0, 1]
  history: [child.started, child.started, child.started, child.completed, child.completed, child.completed, completed]

- name: cancel-child
  workflow: cancel-child
  do:
    - signal: stop
  result: edri.canceled
  history: [child.started, signal.received stop, child.canceled, child.failed, completed]

- name: saga-completes
  workflow: saga
  do:
    - {signal: go, input: "on"}
  result: done
  ledger: [a, b]
  history: [step.completed record, step.completed record, signal.received go, completed]

- name: saga-fails
  workflow: saga
  do:
    - {signal: go, input: fail}
  status: failed
  error: {type: rejected, message: "no"}
  ledger: [a, b, undo b, undo a]
  history: [step.completed record, step.completed record, signal.received go, step.completed record, step.completed record, failed]

- name: saga-is-canceled
  workflow: saga
  do:
    - cancel: enough
  status: canceled
  ledger: [a, b, undo b, undo a]
  history: [step.completed record, step.completed record, cancel.requested, step.completed record, step.completed record, canceled]

- name: cancel-timer
  workflow: sleep
  input: 3600
  do:
    - cancel: enough
  status: canceled
  history: [timer.set, cancel.requested, timer.canceled, canceled]

- name: cancel-step
  workflow: cancel-step
  do:
    - {during: hang, cancel: enough}
  status: canceled
  history: [cancel.requested, step.failed hang, canceled]

- name: canceled-step-succeeds
  workflow: stubborn
  do:
    - {during: stubborn, cancel: enough}
  status: canceled
  ledger: [finished, undo]
  history: [cancel.requested, step.completed stubborn, step.completed record, canceled]
  lost: [{status: canceled}]

- name: continue
  workflow: continue
  input: []
  do:
    - {signal: item, input: a}
    - {signal: item, input: b}
    - {signal: item, input: c}
  result: [a, b, c]
  history: [signal.received item, continued]

- name: continue-keeps-signals
  workflow: continue
  input: []
  signals: [a, b, c]
  result: [a, b, c]
  history: [signal.received item, signal.received item, signal.received item, continued]
