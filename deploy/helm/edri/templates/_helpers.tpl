{{/* Kubernetes adds 11 characters to a StatefulSet's name in a label, which may have 63. */}}
{{- define "edri.name" -}}
{{- $name := .Values.fullnameOverride | default (ternary .Release.Name (print .Release.Name "-edri") (contains "edri" .Release.Name)) -}}
{{- if gt (len $name) 52 -}}
{{- fail (printf "the name %s has more than 52 characters: set a shorter fullnameOverride" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* A pod's host name is POD.DOMAIN. */}}
{{- define "edri.domain" -}}
{{ include "edri.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "edri.service" -}}
{{ include "edri.name" . }}.{{ .Release.Namespace }}.svc
{{- end -}}

{{/* The names of the pods, which are the nodes' names too, separated by spaces. */}}
{{- define "edri.pods" -}}
{{- range $i := until (int .Values.nodes) }}{{ if $i }} {{ end }}{{ include "edri.name" $ }}-{{ $i }}{{ end -}}
{{- end -}}

{{/*
How many machines must take pods before two nodes may share one. Empty: all machines, even those with taints.
Five nodes cannot wait for all machines: they may have three, beside the tainted machines of a control plane.
An installation that runs on one machine can stay there.
Three nodes that count all machines go on doing so: another answer would restart them in an upgrade that changes nothing.
*/}}
{{- define "edri.machines" -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "edri.name" .) -}}
{{- $spread := dig "spec" "template" "spec" "topologySpreadConstraints" (list dict) $installed | first -}}
{{- $countsAll := eq (get $spread "nodeTaintsPolicy") "Ignore" -}}
{{- if .Values.machines -}}
{{- .Values.machines -}}
{{- else if or (eq (int .Values.nodes) 5) (not $countsAll) -}}
{{- $used := list -}}
{{- range until 3 -}}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" (include "edri.name" $) .) -}}
{{- $used = append $used (dig "spec" "nodeName" "" $pod) | uniq -}}
{{- end -}}
{{- if and (first $used) (eq (len $used) 1) }}1{{ else if eq (int .Values.nodes) 5 }}3{{ end -}}
{{- end -}}
{{- end -}}

{{/* These labels must never change: Kubernetes refuses an upgrade that changes a selector. */}}
{{- define "edri.selector" -}}
app.kubernetes.io/name: edri
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "edri.labels" -}}
{{ include "edri.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* Takes the list of the chart's context and a suffix for the name. */}}
{{- define "edri.metadata" -}}
{{- $chart := first . -}}
name: {{ include "edri.name" $chart }}{{ last . }}
namespace: {{ $chart.Release.Namespace | quote }}
labels:
  {{- include "edri.labels" $chart | nindent 2 }}
{{- end -}}

{{/* The fields that the pods of the nodes and of a restore share. */}}
{{- define "edri.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
terminationGracePeriodSeconds: 30
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field := list "nodeSelector" "tolerations" "affinity" "priorityClassName" "serviceAccountName" }}
{{- with get $.Values $field }}
{{ $field }}: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The spec of the claim for a data directory. */}}
{{- define "edri.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.storage.className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ quote .Values.storage.size }}}
{{- end -}}

{{/* The nodes' configuration file. */}}
{{- define "edri.settings" -}}
{{- $peers := list -}}
{{- range splitList " " (include "edri.pods" .) -}}
{{- $peers = append $peers (printf "%s=%s.%s:7421" . . (include "edri.domain" $)) -}}
{{- end -}}
{{- $own := dict "data-dir" "/var/lib/edri" "listen" ":7420" "raft-listen" ":7421" "peers" $peers -}}
{{- if .Values.join }}{{ $_ := set $own "join" (list (printf "https://%s:7420" (include "edri.service" .))) }}{{ end -}}
{{- if .Values.secrets }}{{ $_ := set $own "secrets" "/etc/edri/secrets" }}{{ end -}}
{{- with (.Values.archive).url }}{{ $_ := set $own "archive" . }}{{ end -}}
{{- with (.Values.archive).secret -}}
{{- if not (or (eq . "aws") $.Values.secrets $.Values.settings.secrets) }}{{ fail "archive.secret names a file of a secret: set the value secrets too" }}{{ end -}}
{{- $_ := set $own "archive-secret" . -}}
{{- end -}}
{{- range concat (keys $own) (list "node-id" "advertise" "raft-advertise" "tls" "join" "replace") -}}
{{- if hasKey $.Values.settings . }}{{ fail (printf "the chart decides settings.%s: remove it" .) }}{{ end -}}
{{- end -}}
{{- toYaml (merge $own .Values.settings) -}}
{{- end -}}
