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
A new installation asks for one: to the scheduler, a tainted control plane looks like a drained machine, and the
user may lack the right to list machines. An upgrade keeps the installed rule, so it restarts no node without need.
If there is no rule to keep, it asks for the machines that the nodes have.
*/}}
{{- define "edri.machines" -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "edri.name" .) -}}
{{- $spread := dig "spec" "template" "spec" "topologySpreadConstraints" (list dict) $installed | first -}}
{{- $countsAll := eq (get $spread "nodeTaintsPolicy") "Ignore" -}}
{{- if or .Values.machines $spread.minDomains -}}
{{- or .Values.machines $spread.minDomains -}}
{{- else if or (not $countsAll) (ne (int .Values.nodes) (dig "spec" "replicas" 0 $installed | int)) -}}
{{- $used := list -}}
{{- range splitList " " (include "edri.pods" .) -}}
{{- $used = lookup "v1" "Pod" $.Release.Namespace . | dig "spec" "nodeName" "" | append $used -}}
{{- end -}}
{{- $used | compact | uniq | len | max 1 | min 3 -}}
{{- end -}}
{{- end -}}

{{- define "edri.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end -}}

{{/*
Not empty if containers copy each node's key. That takes "edri certs copy", which some images before 0.6.0 lack.
So the image must be known to have it: by its tag, by the user's word, or because it has copied the key of a pod.
A tag that begins with a year is no version.
*/}}
{{- define "edri.copiesKeys" -}}
{{- $number := "(0|[1-9][0-9]*)" -}}
{{- $version := .Values.image.tag | default .Chart.AppVersion | regexFind (printf "^v?%s[.]%s[.]%s" $number $number $number) -}}
{{- $tagged := and $version (semverCompare ">=0.6.0 <100" $version) -}}
{{- $runs := false -}}
{{- range splitList " " (include "edri.pods" .) -}}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace . -}}
{{- $images := dict -}}
{{- range dig "spec" "initContainers" list $pod }}{{ $_ := set $images .name .image }}{{ end -}}
{{- range dig "status" "initContainerStatuses" list $pod -}}
{{- $exit := dig "state" "terminated" "exitCode" 1 . | int -}}
{{- if and (eq (get $images .name) (include "edri.image" $)) (eq $exit 0) }}{{ $runs = true }}{{ end -}}
{{- end -}}
{{- end -}}
{{- if and (not .Values.ownKeyOnly) (or $tagged .Values.image.copiesKeys $runs) }}true{{ end -}}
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
