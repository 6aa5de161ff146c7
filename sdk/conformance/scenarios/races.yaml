- name: lost-race-takes-no-signal
  workflow: lost-race
  rules: 7
  do: [{pass: 90m}, {signal: go, input: ready}]
  result: ready
  history: [timer.set, timer.fired, timer.set, signal.received go, completed]

- name: race-of-signals-takes-one
  workflow: signal-race
  rules: 7
  signals: [a, b]
  result: [a, b]
  history: [signal.received item, signal.received item, completed]

- name: compensation-keeps-its-arguments
  workflow: seats
  rules: 7
  status: failed
  error: {type: rejected, message: "no"}
  ledger: [[b], [a]]
  history: [step.completed record, step.completed record, failed]
