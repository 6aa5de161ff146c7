# One bad run harms no other. ../README.md explains the fields.
- name: timed-out-steps-free-their-slots
  workflow: clog
  anyHistory: true
  modes: [plain]

- name: stuck-neighbour
  workflow: neighbour
  input: stuck
  result: 1
  history: [step.completed echo, run.started, send.completed, timer.set, timer.fired, step.completed echo, completed]
  modes: [plain]
  slow: true

- name: greedy-neighbour
  workflow: neighbour
  input: greedy
  result: 1
  history: [step.completed echo, run.started, send.completed, timer.set, timer.fired, step.completed echo, completed]
  modes: [plain]
  slow: true
