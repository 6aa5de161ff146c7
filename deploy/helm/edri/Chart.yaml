apiVersion: v2
name: edri
description: A replicated event store, router, key-value store, scheduler and workflow engine
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.30.0-0" # for a sleep in preStop, since the image has no shell
