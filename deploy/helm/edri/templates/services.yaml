# Clients call this service. It has only the ready nodes.
apiVersion: v1
kind: Service
metadata:
  {{- include "edri.metadata" (list . "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "edri.selector" . | nindent 4 }}
  ports:
    - {name: api, port: 7420, targetPort: api}
---
# This service gives each pod its host name. Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "edri.metadata" (list . "-nodes") | nindent 2 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "edri.selector" . | nindent 4 }}
  ports:
    - {name: api, port: 7420, targetPort: api}
    - {name: raft, port: 7421, targetPort: raft}
