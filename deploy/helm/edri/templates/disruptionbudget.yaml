apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "edri.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "edri.selector" . | nindent 6 }}
