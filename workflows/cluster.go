package workflows

import "github.com/edri-io/edri/internal/format/run"

// Cluster is the part of a cluster that workers of workflows need. Package client implements it.
type Cluster = run.Cluster

// Definition describes a workflow's code to a cluster.
type Definition = run.Definition

// Workflow names a version of a workflow's code.
type Workflow = run.Workflow

// Range is a range of revisions, both ends included, in the stream that stores a run's history (run/ID).
type Range = run.Range
