# Large inputs, batches of signals, the memo, and signals that pass to the next run. ../README.md explains the fields.
- name: large-input-by-digest
  workflow: large-input
  input: 70000
  result: 70000
  history: [step.failed measure, timer.fired, step.completed measure, completed]

- name: large-input-above-an-event
  workflow: large-input
  input: 1044479
  result: 1044479
  history: [step.failed measure, timer.fired, step.completed measure, completed]

- name: large-input-above-a-line
  workflow: large-input
  input: 9000000
  result: 9000000
  modes: [plain]
  history: [step.failed measure, timer.fired, step.completed measure, completed]

- name: batch-full
  workflow: batch
  signals: [a, b, c, d]
  result: [a, b, c]
  history: [signal.received item, signal.received item, signal.received item, signal.received item, completed, unhandled]

- name: batch-quiet
  workflow: batch
  do:
    - pass: 5h
    - {signal: item, input: a}
  result: [a]
  history: [signal.received item, timer.set, timer.set, timer.fired, timer.canceled, completed]

- name: batch-within
  workflow: batch
  signals: [a]
  do:
    - pass: 90m
    - {signal: item, input: b}
  result: [a, b]
  history: [signal.received item, timer.set, timer.set, signal.received item, timer.canceled, timer.set, timer.fired, timer.canceled, completed]

- name: tenant
  workflow: tenant
  input: 2
  result: ["scope:acme", {tenant: acme}]
  history: [child.started, child.completed, completed]

- name: pass-signal
  workflow: pass-signal
  ledger: [1, 2]
  anyHistory: true
