# docs/operate/deploy/kubernetes.md is the guide.

# The number of nodes: 1, 3 or 5. To change it later, follow the guide.
nodes: 3
# Two nodes share a machine only while at least this many machines take pods. In production, set 3 or 5.
# With 3, a drained node waits for a third machine. With 5, five nodes each have their own.
# Set 2 or 1 if pods stay pending because only so many machines take them. Losing one machine can then stop the cluster.
# With 0, a new installation takes 1, and an upgrade keeps the installed rule.
machines: 0
# With true, a node with an empty volume joins the running cluster and never makes a new cluster.
# Set it to add nodes, and after a restore.
join: false

image:
  repository: edri
  tag: "" # default: the chart's appVersion
  # Set true if the image has "edri certs copy", but its tag is no version from 0.6.0 on.
  # Otherwise each node of such an image mounts the keys of all nodes. See ownKeyOnly.
  copiesKeys: false
  pullPolicy: IfNotPresent
  pullSecrets: [] # names

# Each node's volume. Kubernetes refuses to change these values in an upgrade.
storage:
  size: 20Gi
  className: "" # default: the cluster's default class

# The continuous backup. docs/operate/backup/archive.md explains it.
archive:
  # s3://BUCKET/PREFIX?endpoint=URL, or the folder of a ReadWriteMany claim in "volumes" and "volumeMounts".
  url: ""
  # The file of "secrets" with the bucket's keys, or aws for the role of "serviceAccountName".
  secret: ""

# With enabled, "helm install" starts no node. A job fills the first node's volume from the archive.
restore:
  enabled: false
  flags: [] # of "edri restore", such as ["--at=2026-05-04T14:31:00Z", --paused]

# Without cert-manager, the secret POD-tls holds each node's folder from "edri certs create".
certManager:
  enabled: false
  # An issuer that signs only for this cluster, such as {kind: Issuer, name: vault}. It must fill ca.crt.
  # Default: the chart makes an authority.
  issuerRef: {}
  # Further names at which clients reach the nodes, such as a load balancer's name.
  dnsNames: []
  # Each name gets the principal client/NAME, and the secret edri-client-NAME, if the release is edri.
  clients: [admin]

# A StatefulSet has one template. So a small container mounts all nodes' secrets, and gives the node its own by "edri certs copy".
# With true, there is no such container, and a pod mounts only its own files: write --tls /etc/edri/tls in "kubectl exec".
# Each renewal, also by cert-manager, then takes "kubectl rollout restart statefulset/edri" before the old certificates expire.
ownKeyOnly: false

# For the Prometheus operator. Prometheus shows the certificate in the secret edri-client-prometheus.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# The nodes' configuration file, such as {log-format: json, retention-age: 30d}.
# The chart sets names, addresses, folders and certificates itself.
settings: {}
# The name of a secret with the files that links, pushes, logins and the archive name as secrets.
secrets: ""
# Further variables of the nodes, such as [{name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://collector:4318"}].
env: []
# Further volumes, such as the folder of a site.
volumes: []
volumeMounts: []

service:
  type: ClusterIP
  annotations: {}

# Set no limit for the processor: a throttled leader misses heartbeats.
resources:
  requests: {cpu: 500m, memory: 512Mi}

# On OpenShift, set the user and both groups to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
serviceAccountName: ""

clusterDomain: cluster.local
# Replaces the release's name in the names of all objects.
fullnameOverride: ""
