# Every value that the guide's commands leave alone.
nodes: 5
machines: 5
join: true
image: {repository: "registry.example.org:5000/edri", tag: "1.0", pullPolicy: Always, pullSecrets: [registry]}
storage: {size: 1Ti, className: fast}
certManager:
  enabled: true
  issuerRef: {kind: ClusterIssuer, name: vault}
  dnsNames: [edri.example.org]
  clients: [admin, prometheus, billing]
serviceMonitor: {enabled: true, interval: 1m, labels: {release: monitoring}}
settings: {dedup-window: 2000000, site: /site}
secrets: hooks
archive: {url: "s3://archive?endpoint=https://s3.example.org", secret: aws}
restore: {flags: ["--at=2026-05-04T14:31:00Z", --paused]}
serviceAccountName: archivist
env: [{name: OTEL_SERVICE_NAME, value: edri}]
volumes: [{name: site, configMap: {name: site}}]
volumeMounts: [{name: site, mountPath: /site}]
service: {type: LoadBalancer, annotations: {example.org/internal: "true"}}
resources: {limits: {memory: 2Gi}}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
podLabels: {team: "7", app.kubernetes.io/name: other}
podAnnotations: {example.org/owner: shop}
nodeSelector: {disk: ssd}
tolerations: [{key: storage, operator: Exists}]
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {team: "7"}}}
priorityClassName: storage
clusterDomain: k8s.example.org
