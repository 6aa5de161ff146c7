# Values, steps, effects and failures. ../README.md explains the fields.
- name: echo
  workflow: echo
  input: {text: "grüß 世界 🙂 \"\\\n\u2028", list: [1, 2.5, -9007199254740991, true, null], empty: {}}
  result: {text: "grüß 世界 🙂 \"\\\n\u2028", list: [1, 2.5, -9007199254740991, true, null], empty: {}}
  history: [completed]

- name: echo-nothing
  workflow: echo
  history: [completed]

- name: echo-large
  workflow: echo
  input: [$LARGE]
  result: [$LARGE]
  history: [completed]

- name: info
  workflow: info
  result: {id: $ID, workflow: info, version: 1}
  history: [completed]

- name: steps
  workflow: steps
  input: 3
  result: 3
  history: [step.completed add, step.completed add, step.completed add, completed]

- name: effects
  workflow: effects
  input: {kept: true}
  result: done
  ledger: [1, 2]
  key: {kept: true}
  history: [step.completed record, step.completed store, step.completed record, completed]

- name: refused
  workflow: refused
  result: edri.refused
  history: [step.failed misplace, timer.fired, step.failed misplace, completed]
  lost: [{result: edri.worker_lost}]

- name: once
  workflow: once
  result: paid
  ledger: [paid, after]
  history: [step.started once, step.completed once, step.completed record, completed]
  lost: [{result: edri.outcome_unknown, ledger: [after]}]

- name: retry
  workflow: retry
  input: 3
  result: done
  ledger: [tried]
  history: [step.failed flaky, timer.fired, step.failed flaky, timer.fired, step.completed flaky, completed]

- name: failure-after-all-attempts
  workflow: failure
  input: {type: sold_out, final: false}
  result: {type: sold_out, message: as asked, details: {code: 7}}
  history: [step.failed fail, timer.fired, step.failed fail, timer.fired, step.failed fail, completed]
  lost: [{result: {type: edri.worker_lost, message: the worker of step fail is gone, details: null}}]

- name: failure-final
  workflow: failure
  input: {type: sold_out, final: true}
  result: {type: sold_out, message: as asked, details: {code: 7}}
  history: [step.failed fail, completed]

- name: failure-not-retried
  workflow: failure
  input: {type: fatal, final: false}
  result: {type: fatal, message: as asked, details: {code: 7}}
  history: [step.failed fail, completed]

- name: uncaught
  workflow: uncaught
  input: {type: sold_out, final: true}
  status: failed
  error: {type: sold_out, message: as asked, details: {code: 7}}
  history: [step.failed fail, failed]

- name: thrown
  workflow: thrown
  result: true
  history: [step.failed throw, timer.fired, step.failed throw, completed]
  lost: [{result: false}]

- name: rejects
  workflow: rejects
  status: failed
  error: {type: rejected, message: "no", details: {code: 7}}
  history: [failed]

- name: bug
  workflow: bug
  status: paused
  pause: a bug
  history: [step.completed add, paused]

- name: gate
  workflow: gate
  do:
    - pass: 5m
    - {complete: gate, input: opened}
  result: opened
  history: [step.failed gate, timer.fired, step.failed gate, paused, resumed, step.resolved gate, completed]

- name: heartbeat
  workflow: heartbeat
  result: 3
  history: [step.failed beat, timer.fired, step.failed beat, timer.fired, step.completed beat, completed]

- name: timeout
  workflow: timeout
  input: slow
  result: edri.timeout
  history: [step.failed slow, timer.fired, step.failed slow, completed]
  lost: [{result: edri.worker_lost}]

- name: timeout-of-heartbeats
  workflow: timeout
  input: silent
  result: edri.timeout
  history: [step.failed silent, timer.fired, step.failed silent, completed]
  lost: [{result: edri.worker_lost}]
