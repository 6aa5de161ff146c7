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
