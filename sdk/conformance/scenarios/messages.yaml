# Signals, queries, updates, events, requests and attributes. ../README.md explains the fields.
- name: signals
  workflow: signals
  input: 2
  do:
    - {signal: item, input: 1}
    - {signal: other, input: 0}
    - {signal: item, input: {two: 2}}
  result: [1, {two: 2}]
  history: [signal.received item, signal.received other, signal.received item, completed, unhandled]

- name: signals-with-the-start
  workflow: signals
  input: 3
  signals: [a, b, c]
  result: [a, b, c]
  history: [signal.received item, signal.received item, signal.received item, completed]

- name: approval
  workflow: approval
  do:
    - pass: 47h
    - {signal: approved, input: true}
  result: true
  history: [timer.set, signal.received approved, timer.canceled, completed]

- name: approval-never-comes
  workflow: approval
  result: timeout
  history: [timer.set, timer.fired, completed]

- name: signal-after-a-timeout
  workflow: patient
  do:
    - pass: 2h
    - {signal: go, input: at last}
  result: at last
  ledger: [late]
  history: [timer.set, timer.fired, step.completed record, signal.received go, completed]

- name: queries-and-updates
  workflow: counter
  input: 5
  do:
    - {query: value, answer: 5}
    - {update: add, input: 2, answer: 7}
    - {update: add, input: -1, error: negative}
    - {query: value, answer: 7}
    - signal: end
    - {query: value, answer: 7}
  result: 7
  ledger: [2]
  history: [update.accepted add, step.completed record, update.completed, signal.received end, completed]

- name: unknown-handlers
  workflow: counter
  input: 5
  do:
    - {query: other, error: edri.not_found}
    - {update: other, error: edri.not_found}
    - signal: end
  result: 5
  history: [signal.received end, completed]

- name: event
  workflow: event
  do:
    - {append: conform.paid, input: {order: other, total: 1}}
    - {append: conform.paid, input: {order: $ID, total: 7}}
  result: {order: $ID, total: 7}
  history: [event.awaited, event.received, completed]

- name: request
  workflow: request
  input: {total: 100}
  do:
    - {respond: conform.tax, answer: {total: 100}, input: {tax: 19}}
  result: {tax: 19}
  history: [request.sent conform.tax, request.completed, completed]

- name: request-expires
  workflow: request
  input: {total: 100}
  result: edri.timeout
  history: [request.sent conform.tax, request.expired, completed]

- name: attributes
  workflow: attributes
  do:
    - attributes: {stage: packed, total: 7}
    - signal: go
    - attributes: {stage: shipped, total: 7}
  history: [attributes.set, signal.received go, attributes.set, completed]
