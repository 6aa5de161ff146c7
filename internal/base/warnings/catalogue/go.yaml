title: Go programs
warnings:
  - code: error-details-too-large
    in: [go]
    meaning: An error is recorded without its details, which exceed the size limit.
    remedy: Store large data elsewhere, and put its name into the details.
