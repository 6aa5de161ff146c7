# How each ending settles the run's open work. ../README.md explains the fields.
- name: settle-open-step
  workflow: forgets
  input: step
  rules: 7
  result: done
  ledger: [paid]
  history: [timer.set, step.completed record, completed]

- name: settle-no-step-before-0.7
  workflow: forgets
  input: step
  rules: 5
  result: done
  history: [completed]

- name: settle-nothing
  workflow: forgets
  input: nothing
  result: done
  history: [completed]

- name: settle-branch
  workflow: forgets
  input: branch
  rules: 7
  result: done
  ledger: [paid]
  history: [timer.set, step.completed echo, step.completed record, completed]

- name: settle-child
  workflow: forgets
  input: child
  rules: 7
  result: done
  ledger: [paid]
  history: [child.started, timer.set, child.completed, completed]

- name: settle-failure-keeps-the-status
  workflow: forgets
  input: failure
  rules: 7
  result: done
  history: [child.started, timer.set, child.failed, completed]

- name: settle-within-the-grace-period
  workflow: forgets
  input: slow
  rules: 7
  do: [{pass: 59m}, {signal: still-open}]
  result: done
  history: [child.started, timer.set, signal.received still-open, timer.fired, completed, unhandled]

- name: settle-no-loser
  workflow: forgets
  input: loser
  result: done
  history: [child.started, timer.set, timer.fired, completed]

- name: settle-keeps-signals-for-the-next-run
  workflow: listens
  input: false
  rules: 7
  do: [{signal: item, input: kept}]
  result: kept
  history: [child.started, timer.set, signal.received item, child.completed, continued]

- name: settle-failure-cancels-a-step
  workflow: interrupts
  rules: 7
  do: [{during: stubborn, signal: fail}]
  status: failed
  error: {type: rejected, message: "no"}
  ledger: [finished, undo]
  history: [signal.received fail, step.completed stubborn, step.completed record, failed]
  lost: [{status: failed, error: {type: rejected, message: "no"}, ledger: [undo]}]

- name: settle-failure-cancels-a-child
  workflow: strands
  input: ""
  rules: 7
  do: [{signal: fail}]
  status: failed
  error: {type: rejected, message: "no"}
  ledger: [a, b, undo b, undo a, undo]
  history: [step.completed echo, child.started, signal.received fail, child.canceled, child.failed, step.completed record, failed]

- name: settle-cancel-cancels-a-child
  workflow: strands
  input: ""
  rules: 7
  do: [{cancel: enough}]
  status: canceled
  ledger: [a, b, undo b, undo a, undo]
  history: [step.completed echo, child.started, cancel.requested, child.canceled, child.failed, step.completed record, canceled]

- name: settle-by-an-explicit-policy
  workflow: strands
  input: terminate
  do: [{signal: fail}]
  status: failed
  error: {type: rejected, message: "no"}
  ledger: [a, b, undo]
  history: [step.completed echo, child.started, signal.received fail, step.completed record, failed]

- name: settle-reset-cancels-a-child
  workflow: strands
  input: ""
  rules: 7
  do: [{reset: echo}, {cancel: enough}]
  status: canceled
  ledger: [a, b, undo b, undo a, a, b, undo b, undo a, undo]
  history: [step.completed echo, child.started, terminated]
  modes: [plain, replay]

- name: settle-timeout-compensates
  workflow: impatient
  input: saga
  rules: 7
  result: edri.timeout
  ledger: [a, b, undo b, undo a]
  history: [child.started, child.failed, completed]

- name: settle-no-timeout-before-0.7
  workflow: impatient
  input: saga
  rules: 5
  result: edri.timeout
  ledger: [a, b]
  history: [child.started, child.failed, completed]

- name: settle-timeout-despite-a-result
  workflow: impatient
  input: shrugs
  rules: 7
  result: edri.timeout
  ledger: [undo]
  history: [child.started, child.failed, completed]

- name: settle-timeout-despite-a-continue
  workflow: impatient
  input: ignore-cancel
  result: edri.timeout
  history: [child.started, child.failed, completed]

- name: settle-timeout-of-protected-code
  workflow: impatient
  input: protected
  result: edri.timeout
  history: [child.started, child.failed, completed]

- name: settle-child-waits-for-its-id
  workflow: hands-over
  input: false
  rules: 7
  result: [next]
  ledger: [a, b, undo b, undo a, next]
  history: [child.started, timer.set, timer.fired, continued]

- name: settle-cancel-reaches-an-awaited-child
  workflow: watches
  do: [{cancel: enough}]
  status: canceled
  ledger: [a, b, undo b, undo a]
  history: [child.started, cancel.requested, child.canceled, child.failed, canceled]

- name: settle-step-of-a-compensation
  workflow: careless
  status: failed
  error: {type: rejected, message: "no"}
  ledger: [undo]
  history: [step.completed record, failed]

- name: settle-large-result-pauses
  workflow: inflated
  input: 1500000
  rules: 7
  status: paused
  pause: edri.too_large
  history: [step.failed inflate, paused]
