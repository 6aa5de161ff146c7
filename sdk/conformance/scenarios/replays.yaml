# Replays with other code, and inputs that wait for a worker. ../README.md explains the fields.
- name: moved-input-pauses
  workflow: payroll
  input: {old: [ann, bob], new: [bob, ann]}
  modes: [plain]
  do: [{pause: true}, {query: deploy}, {signal: go}, {resume: true}]
  status: paused
  pause: with that input
  ledger: [ann]
  inputs: 1
  history: [step.completed record, paused, resumed, signal.received go, paused]

- name: changed-input-goes-on
  workflow: payroll
  input: {old: [ann, bob], new: [Ann, Bob]}
  modes: [plain]
  do: [{pause: true}, {query: deploy}, {signal: go}, {resume: true}]
  result: Bob
  ledger: [ann, Bob]
  inputs: 1
  history: [step.completed record, paused, resumed, input.changed record, signal.received go, step.completed record, completed]

- name: changed-input-fails-a-test
  workflow: payroll
  input: {old: [ann, bob], new: [Ann, Bob]}
  modes: [replay]
  do: [{pause: true}, {query: deploy}, {signal: go}, {resume: true}]
  status: paused
  pause: with another input
  ledger: [ann]
  inputs: 1
  history: [step.completed record, paused, resumed, paused]

- name: undecodable-history-pauses
  workflow: retyped
  signals: [7]
  modes: [plain]
  do: [{pause: true}, {query: deploy}, {signal: go}, {resume: true}]
  status: paused
  pause: cannot decode the recorded
  ledger: [got it]
  inputs: 1
  history: [signal.received item, step.completed record, paused, resumed, paused]

- name: undecodable-value-fails-again
  workflow: retyped
  signals: [[7]]
  modes: [plain]
  do: [{pause: true}, {query: deploy}, {signal: go}, {resume: true}]
  ledger: [got it]
  inputs: 1
  history: [signal.received item, step.completed record, paused, resumed, signal.received go, completed]

- name: late-signal-loses
  workflow: patient
  do: [{pause: true}, {pass: 2h}, {signal: go, input: at last}, {resume: true}]
  modes: [plain, replay]
  result: at last
  ledger: [late]
  history: [timer.set, paused, resumed, timer.fired, signal.received go, step.completed record, completed]

- name: timely-signal-wins
  workflow: patient
  do: [{pause: true}, {signal: go, input: in time}, {pass: 2h}, {resume: true}]
  modes: [plain, replay]
  result: in time
  history: [timer.set, paused, resumed, signal.received go, timer.fired, completed]

- name: query-of-the-time
  workflow: stamped
  do: [{query: at, tell: told}]
  result: true
  history: [signal.received told, completed]
