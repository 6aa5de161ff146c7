title: TypeScript
warnings:
  - code: traces-off
    in: [typescript]
    meaning: The program has registered a tracer, but the SDK cannot load `@opentelemetry/api`.
    remedy: Install that package beside the program.
