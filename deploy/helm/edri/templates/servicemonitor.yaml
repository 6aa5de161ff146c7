{{- if .Values.serviceMonitor.enabled }}
{{- $secret := print (include "edri.name" .) "-client-prometheus" }}
{{- $file := ternary "tls" "client" .Values.certManager.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "edri.metadata" (list . "") | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  # Of the two services only one counts, so that each node is scraped once.
  selector:
    matchLabels:
      {{- include "edri.selector" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: api
      path: /metrics
      scheme: https
      interval: {{ .Values.serviceMonitor.interval }}
      tlsConfig:
        serverName: {{ include "edri.service" . }}
        ca: {secret: {name: {{ $secret }}, key: ca.crt}}
        cert: {secret: {name: {{ $secret }}, key: {{ $file }}.crt}}
        keySecret: {name: {{ $secret }}, key: {{ $file }}.key}
      # The alert rules expect one job for each cluster, whose name begins with "edri".
      relabelings:
        - {action: replace, targetLabel: job, replacement: "edri/{{ .Release.Namespace }}/{{ include "edri.name" . }}"}
{{- end }}
