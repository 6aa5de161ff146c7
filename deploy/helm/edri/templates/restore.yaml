{{- if (.Values.restore).enabled -}}
{{- if .Release.IsUpgrade -}}
{{- fail "restore.enabled is only for helm install. To start the nodes after a restore, set restore.enabled=false and join=true" -}}
{{- end -}}
{{- $pod := print (include "edri.name" .) "-0" -}}
{{- $settings := include "edri.settings" . | fromYaml -}}
# The StatefulSet finds this claim by its name.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $pod }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "edri.selector" . | nindent 4 }}
  annotations:
    # The claim must outlive this template.
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  {{- include "edri.claim" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "edri.metadata" (list . "-restore") | nindent 2 }}
spec:
  backoffLimit: 0 # a second attempt needs an empty volume
  template:
    metadata:
      labels: {{- toYaml .Values.podLabels | nindent 8 }}
      annotations: {{- toYaml .Values.podAnnotations | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "edri.pod" . | nindent 6 }}
      containers:
        - name: restore
          image: {{ include "edri.image" $ | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - edri
            - restore
            - {{ required "a restore needs archive.url" $settings.archive | print "--archive=" | quote }}
            {{- with get $settings "archive-secret" }}
            - --archive-secret={{ if ne . "aws" }}{{ required "archive.secret needs the value secrets" $settings.secrets }}/{{ end }}{{ . }}
            {{- end }}
            {{- if eq (get $settings "hold-feature-level" | toString) "true" }}
            - --hold-feature-level
            {{- end }}
            {{- with get $settings "backup-key" }}
            - --key-file={{ required "backup-key needs the value secrets" $settings.secrets }}/{{ . }}
            {{- end }}
            - --data-dir=/var/lib/edri
            - --node-id={{ $pod }}
            - --raft-advertise={{ $pod }}.{{ include "edri.domain" . }}:7421
            {{- range .Values.restore.flags }}
            - {{ quote . }}
            {{- end }}
          env: {{- toYaml .Values.env | nindent 12 }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/edri}
            {{- if .Values.secrets }}
            - {name: secrets, mountPath: /etc/edri/secrets, readOnly: true}
            {{- end }}
            {{- with .Values.volumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-{{ $pod }}}
        {{- with .Values.secrets }}
        - name: secrets
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
