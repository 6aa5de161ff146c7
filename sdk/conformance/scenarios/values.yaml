# Values arrive as they were sent, or are refused. A run with rules 5 only warns. ../README.md explains the fields.
- name: request-of-empty-text
  workflow: request
  input: ""
  do:
    - {respond: conform.tax, answer: "", input: ""}
  result: ""
  history: [request.sent conform.tax, request.completed, completed]

- name: typed-value-arrives
  workflow: typed
  result: true
  history: [step.completed relay, completed]

- name: undeclared-value-arrives-as-json
  rules: 5
  workflow: untyped
  result: "2030-01-02"
  history: [step.completed dated, completed]

- name: lossy-result-arrives
  rules: 5
  workflow: lossy-result
  modes: [plain, replay]
  status: failed
  error: {type: rejected, message: "no"}
  ledger: [paid, undo]
  history: [step.completed lossy, step.completed record, failed]

- name: refused-result-pauses
  workflow: lossy-result
  rules: 7
  status: paused
  pause: "result of step lossy: /0"
  history: [step.failed lossy, paused]

- name: refused-result-is-compensated
  workflow: lossy-result
  rules: 7
  modes: [plain, replay]
  do: [{complete: lossy, input: []}]
  status: failed
  error: {type: rejected, message: "no"}
  ledger: [undo]
  history: [step.failed lossy, paused, resumed, step.resolved lossy, step.completed record, failed]

- name: refused-input-pauses
  workflow: lossy-input
  rules: 7
  status: paused
  pause: "of step lossy: /0"
  history: [paused]
