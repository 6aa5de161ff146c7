{{- if not (.Values.restore).enabled -}}
{{- $name := include "edri.name" . -}}
{{- $copiesKeys := include "edri.copiesKeys" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "edri.metadata" (list . "") | nindent 2 }}
spec:
  replicas: {{ .Values.nodes }}
  serviceName: {{ $name }}-nodes
  # No node is ready without a majority, so all start together. An upgrade still takes one pod at a time.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels: {{- include "edri.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- toYaml (merge (include "edri.selector" . | fromYaml) .Values.podLabels) | nindent 8 }}
      annotations:
        kubectl.kubernetes.io/default-container: edri
        # Each pod carries its configuration file. A shared ConfigMap would give a wrong setting to old pods too.
        edri/settings: |
          {{- include "edri.settings" . | nindent 10 }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "edri.pod" . | nindent 6 }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          # A drained pod must wait. Beside another node, it would stay for good.
          {{- with include "edri.machines" . }}
          minDomains: {{ min $.Values.nodes . }}
          nodeTaintsPolicy: Honor
          {{- else }}
          nodeTaintsPolicy: Ignore # so the drained machine still counts
          {{- end }}
          labelSelector:
            matchLabels: {{- include "edri.selector" . | nindent 14 }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "edri.selector" . | nindent 14 }}
      {{- if $copiesKeys }}
      # All pods share one template, so the volume all-tls has every node's key. The node does not mount it.
      # These containers copy its own folder: before it starts, and after each renewal, which a subPath would miss.
      initContainers:
        {{- range $follow := list false true }}
        - name: {{ ternary "follow-tls" "copy-tls" $follow }}
          {{- if $follow }}
          restartPolicy: Always
          {{- end }}
          image: {{ include "edri.image" $ | quote }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          command: [edri, certs, copy, "/etc/edri/all-tls/$(POD_NAME)", "/etc/edri/tls/$(POD_NAME)", "--follow={{ $follow }}"]
          workingDir: / # only the image's own user may enter the default
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            limits: {cpu: 50m, memory: 64Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: all-tls, mountPath: /etc/edri/all-tls, readOnly: true}
            - {name: tls, mountPath: /etc/edri/tls}
        {{- end }}
      {{- end }}
      containers:
        - name: edri
          image: {{ include "edri.image" $ | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - run
            - --config=/etc/edri/config/edri.yaml
            - --node-id=$(POD_NAME)
            - --advertise=$(POD_NAME).{{ include "edri.domain" . }}:7420
            - --raft-advertise=$(POD_NAME).{{ include "edri.domain" . }}:7421
            - --tls=/etc/edri/tls{{ if not .Values.ownKeyOnly }}/$(POD_NAME){{ end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: EDRI_URL # for "kubectl exec POD -- edri ..."
              value: unix:/var/lib/edri/admin.sock
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: api, containerPort: 7420}
            - {name: raft, containerPort: 7421}
          # A node answers once it has opened its files. That may take long on a cold disk.
          startupProbe:
            httpGet: {path: /livez, port: api, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          # /livez needs no leader: a restart would not bring a lost majority back.
          livenessProbe:
            httpGet: {path: /livez, port: api, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # An election is over before three probes have failed.
          readinessProbe:
            httpGet: {path: /readyz, port: api, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          lifecycle:
            preStop: {sleep: {seconds: 3}} # until the service sends no more new connections
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/edri}
            - {name: config, mountPath: /etc/edri/config, readOnly: true}
            {{- if .Values.ownKeyOnly }}
            # File by file: a mounted folder would become empty when any node's secret changes.
            {{- range list "ca.crt" "node.crt" "node.key" }}
            - {name: all-tls, mountPath: /etc/edri/tls/{{ . }}, subPathExpr: "$(POD_NAME)/{{ . }}", readOnly: true}
            {{- end }}
            {{- else }}
            - {name: {{ if $copiesKeys }}tls{{ else }}all-tls{{ end }}, mountPath: /etc/edri/tls, readOnly: true}
            {{- end }}
            {{- if .Values.secrets }}
            - {name: secrets, mountPath: /etc/edri/secrets, readOnly: true}
            {{- end }}
            {{- with .Values.volumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          downwardAPI:
            items:
              - {path: edri.yaml, fieldRef: {fieldPath: "metadata.annotations['edri/settings']"}}
        {{- if $copiesKeys }}
        - name: tls
          emptyDir: {medium: Memory, sizeLimit: 4Mi}
        {{- end }}
        - name: all-tls
          projected:
            defaultMode: 0440
            sources:
              {{- $file := ternary "tls" "node" .Values.certManager.enabled }}
              {{- range splitList " " (include "edri.pods" .) }}
              - secret:
                  name: {{ . }}-tls
                  items:
                    - {key: ca.crt, path: {{ . }}/ca.crt}
                    - {key: {{ $file }}.crt, path: {{ . }}/node.crt}
                    - {key: {{ $file }}.key, path: {{ . }}/node.key}
              {{- end }}
        {{- with .Values.secrets }}
        - name: secrets
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        {{- include "edri.claim" . | nindent 8 }}
{{- end }}
