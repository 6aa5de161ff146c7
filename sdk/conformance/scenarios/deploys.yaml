# Deploys while a run is open. ../README.md explains the fields.
- name: larger-batch-pauses
  workflow: edited
  input: {old: [{do: batch, n: 2}, {do: go}], new: [{do: batch, n: 3}, {do: go}]}
  signals: [a, b, c]
  modes: [plain]
  do: [{pause: true}, {query: deploy}, {signal: go}, {resume: true}]
  status: paused
  pause: that the code took 2 signals
  ledger: [[a, b]]
  anyHistory: true

- name: version-before-a-wait-is-old
  workflow: edited
  input: {old: [{do: go}], new: [{do: version}, {do: go}]}
  rules: 7
  modes: [replay]
  do: [{pause: true}, {query: deploy}, {signal: go}, {resume: true}]
  history: [paused, resumed, signal.received go, completed]

- name: changed-step-is-the-same-work
  workflow: edited
  input: {old: [{do: flaky, n: 99}], new: [{do: flaky, n: 2}]}
  rules: 7
  modes: [plain]
  do: [{pause: true}, {query: deploy}, {signal: wake}, {resume: true}, {sameWork: flaky}]
  ledger: [tried]
  history: [step.failed flaky, paused, resumed, paused, resumed, changes.answered, signal.received wake, retry.requested, timer.fired,
    step.completed flaky, completed, unhandled]

- name: continue-as-new-before-a-step-pauses
  workflow: edited
  input: {old: [{do: flaky, n: 99}], new: [{do: continue}]}
  rules: 7
  modes: [plain]
  do: [{pause: true}, {query: deploy}, {signal: wake}, {resume: true}, {otherWork: flaky}]
  status: paused
  pause: the next run could repeat the dropped step
  anyHistory: true

- name: dropped-step-is-other-work
  workflow: edited
  input: {old: [{do: flaky, n: 99}], new: []}
  rules: 7
  modes: [plain]
  do: [{pause: true}, {query: deploy}, {signal: wake}, {resume: true}, {otherWork: flaky}]
  anyHistory: true

- name: removed-wait-is-other-work
  workflow: edited
  input: {old: [{do: event, n: 1}, {do: event, n: 2}], new: [{do: event, n: 2}, {do: record, n: 2}]}
  rules: 7
  modes: [plain]
  do:
    - {pause: true}
    - {query: deploy}
    - {append: conform.paid, input: {order: $ID/1}}
    - {resume: true}
    - {otherWork: conform.paid}
    - {append: conform.paid, input: {order: $ID/2}}
  ledger: [2]
  history: [event.awaited, paused, resumed, paused, resumed, changes.answered, event.received, retry.requested, call.dropped, event.awaited,
    event.received, step.completed record, completed]

- name: changed-child-is-other-work
  workflow: edited
  input: {old: [{do: child, n: 100000}], new: [{do: child, n: 1}]}
  rules: 7
  modes: [plain]
  do: [{pause: true}, {query: deploy}, {signal: wake}, {resume: true}, {otherWork: sleep}]
  ledger: [true]
  anyHistory: true
