title: Values and options
warnings:
  - code: lossy-value
    in: [go, python, typescript]
    error: "0.7"
    meaning: A part of a value would not arrive, such as a private field.
    remedy: Send the data in a type that JSON can hold. See [Values](sdk/values.md).

  - code: changed-value
    in: [go, python, typescript]
    meaning: A value may arrive in another form than you sent it, for example as a rounded number.
    remedy: Use a type that keeps the value, or silence the code if the receiver does not need the exact form.

  - code: doubtful-option
    in: [python, typescript]
    error: "0.7"
    meaning: An option has a value that the call ignores or misreads.
    remedy: Pass the type that the message names.

  - code: empty-value
    in: [go, python, typescript, cli]
    error: "0.7"
    meaning: An empty value, such as an empty list of types, removes a condition, so the call would apply to everything.
    remedy: Skip the call if the value is empty. To select everything, leave the option out.

  - code: error-field-lost
    in: [python, typescript]
    meaning: An error reaches the workflow without one of its fields.
    remedy: Give the field a type that JSON can hold.

  - code: malformed-problem
    in: [python, typescript]
    meaning: A field of a `Problem` has a type that the SDK cannot convert.
    remedy: Pass the status as an integer, and the other fields as strings.
