- name: declared-error
  workflow: declared
  input: 7
  result: 7
  history: [step.failed decline, completed]

- name: named-timeout
  workflow: named-timeout
  result: named
  history: [step.failed slow, timer.fired, step.failed slow, step.completed echo, completed]
  lost: [{result: 1}]

- name: async-condition-does-not-pass
  workflow: waiting-condition
  do: [{signal: go, input: waited}]
  result: waited
  history: [signal.received go, completed]

- name: reject-ends-attempts
  workflow: verdicts
  input: reject
  result: false
  history: [step.failed verdict, completed]
  modes: [plain, replay]

- name: retry-sets-delay
  workflow: verdicts
  input: retry
  result: true
  history: [step.failed verdict, timer.fired, step.failed verdict, timer.fired, step.failed verdict, completed]
  modes: [plain, replay]

- name: step-cancels-delayed-event
  workflow: reminders
  input: [1, 0, 2, -3, 0]
  ledger: [2]
  anyHistory: true
  modes: [plain, replay]

- name: another-due-time-is-another-event
  rules: 7
  workflow: reminders
  input: [1, -2, 2, 3, -4, 4, 5, 0, -6]
  ledger: [1, 2, 3]
  anyHistory: true
  modes: [plain, replay]

- name: reused-id-is-dropped
  rules: 5
  workflow: reminders
  input: [1, -2, 2, -3]
  ledger: [1]
  anyHistory: true
  modes: [plain, replay]

- name: deep-result-pauses-at-its-step
  workflow: nested
  input: 500
  status: paused
  pause: "result of step nest: arrays and objects nest 500 levels deep"
  anyHistory: true
  modes: [plain, replay]
