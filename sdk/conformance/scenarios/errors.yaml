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
