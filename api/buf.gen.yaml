# Paths start at the root of the repository, where make generate runs buf.
version: v2
plugins:
  - local: bin/protoc-gen-go
    out: api
    opt: paths=source_relative
