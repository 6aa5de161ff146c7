{{- if .Values.certManager.enabled }}
{{- $name := include "edri.name" . }}
{{- $issuer := .Values.certManager.issuerRef | default (dict "kind" "Issuer" "name" $name) }}
{{- if not .Values.certManager.issuerRef }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "edri.metadata" (list . "-self-signed") | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "edri.metadata" (list . "-authority") | nindent 2 }}
spec:
  secretName: {{ $name }}-authority
  issuerRef: {kind: Issuer, name: {{ $name }}-self-signed}
  isCA: true
  commonName: {{ $name }} authority
  duration: 87600h
  # With a new key, nodes would not trust each other until all had new certificates.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "edri.metadata" (list . "") | nindent 2 }}
spec:
  ca: {secretName: {{ $name }}-authority}
{{- end }}
{{- range $i, $pod := splitList " " (include "edri.pods" .) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "edri.metadata" (list $ (printf "-%d" $i)) | nindent 2 }}
spec:
  secretName: {{ $pod }}-tls
  issuerRef: {{- toYaml $issuer | nindent 4 }}
  uris: ["edri://node/{{ $pod }}"]
  dnsNames:
    - {{ $pod }}.{{ include "edri.domain" $ }}
    - {{ $name }}
    - {{ $name }}.{{ $.Release.Namespace }}
    - {{ include "edri.service" $ }}
    - {{ include "edri.service" $ }}.{{ $.Values.clusterDomain }}
    - localhost
    {{- with $.Values.certManager.dnsNames }}{{ toYaml . | nindent 4 }}{{ end }}
  ipAddresses: [127.0.0.1, "::1"] # for kubectl port-forward
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
{{- end }}
{{- range uniq (concat .Values.certManager.clients (ternary (list "prometheus") (list) .Values.serviceMonitor.enabled)) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "edri.metadata" (list $ (print "-client-" .)) | nindent 2 }}
spec:
  secretName: {{ $name }}-client-{{ . }}
  issuerRef: {{- toYaml $issuer | nindent 4 }}
  uris: ["edri://client/{{ . }}"]
  usages: [digital signature, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
{{- end }}
{{- end }}
