- name: outlast
  workflow: outlast
  result: timeout
  ledger: [after]
  history: [timer.set, timer.fired, step.failed blocked, step.completed release, step.completed record, completed]

- name: queue-timeout
  workflow: queue-timeout
  result: [edri.timeout, true]
  history: [permit.asked echo, permit.granted, step.completed echo, permit.asked echo, permit.refused, completed]

- name: many-waits
  workflow: many-waits
  signals: [a, b, c]
  result: [a, b, c]
  history: [signal.received item, signal.received item, signal.received item, completed]

- name: shared-timeout-takes-earlier-events
  workflow: votes
  input: [event, event, event, event]
  do:
    - {pause: true}
    - {append: conform.voted, input: {run: $ID, n: 1}}
    - {append: conform.voted, input: {run: $ID, n: 2}}
    - {append: conform.voted, input: {run: $ID, n: 3}}
    - {pass: 2h}
    - {append: conform.voted, input: {run: $ID, n: 4}}
    - {resume: true}
  result: [1, 2, 3, 0]
  anyHistory: true

- name: shared-timeout-takes-earlier-signals
  workflow: votes
  input: [signal, signal, signal]
  do:
    - {pause: true}
    - {signal: item, input: 1}
    - {signal: item, input: 2}
    - {pass: 2h}
    - {signal: item, input: 3}
    - {resume: true}
  result: [1, 2, 0]
  anyHistory: true

- name: shared-timeout-refuses-a-later-signal
  workflow: votes
  input: [event, signal, event, signal]
  do:
    - {pause: true}
    - {append: conform.voted, input: {run: $ID, n: 1}}
    - {signal: item, input: 2}
    - {append: conform.voted, input: {run: $ID, n: 3}}
    - {pass: 2h}
    - {signal: item, input: 4}
    - {resume: true}
  result: [1, 2, 3, 0]
  anyHistory: true

- name: shared-timeout-ends-before-a-later-signal
  workflow: votes
  input: [event, event]
  do:
    - {pause: true}
    - {append: conform.voted, input: {run: $ID, n: 1}}
    - {append: conform.voted, input: {run: $ID, n: 2}}
    - {pass: 2h}
    - {signal: item, input: 3}
    - {resume: true}
  result: [1, 2]
  anyHistory: true
