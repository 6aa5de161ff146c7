# Several things at once, time, and values that vary. ../README.md explains the fields.
- name: parallel
  workflow: parallel
  input: [a, b, c]
  result: [a, b, c]
  unordered: true
  ledger: [a, b, c]
  history: [step.completed record, step.completed record, step.completed record, completed]

- name: branches
  workflow: branches
  input: [10, 20]
  result: [12, 22]
  history: [step.completed add, step.completed add, step.completed add, step.completed add, completed]

- name: race
  workflow: race
  result: edri.canceled
  history: [timer.set, timer.fired, step.failed hang, completed]

- name: order
  workflow: order
  input: [2, 3, 1]
  result: [1, 2, 3]
  ledger: [[1, 2, 3]]
  history: [timer.set, timer.set, timer.set, timer.fired, timer.fired, timer.fired, step.completed record, completed]

- name: sleep-a-month
  workflow: sleep
  input: 2678400
  result: true
  history: [timer.set, timer.fired, completed]

- name: random
  workflow: random
  do:
    - pass: 1h
    - signal: go
  result: true
  history: [step.completed echo, signal.received go, completed]

- name: version
  workflow: version
  result: [1, 1]
  history: [version.marked, step.completed add, step.completed echo, completed]
