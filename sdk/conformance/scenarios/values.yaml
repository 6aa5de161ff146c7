# Values that an SDK could take for absent. ../README.md explains the fields.
- name: request-of-empty-text
  workflow: request
  input: ""
  do:
    - {respond: conform.tax, answer: "", input: ""}
  result: ""
  history: [request.sent conform.tax, request.completed, completed]
