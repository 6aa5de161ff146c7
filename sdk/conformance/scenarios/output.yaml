- name: output
  workflow: output
  do: [{output: [b1, b2, b3]}]
  result: b1b2b3
  history: [step.failed speak, timer.fired, step.completed speak, completed]

- name: output-reader
  workflow: steps
  input: 0
  modes: [plain]
  do: [{readOutput: read_output}]
  result: 0
  anyHistory: true
