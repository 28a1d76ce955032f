{{- $lookupd := printf "%s-nsqlookupd-0.%s-nsqlookupd" .Release.Name .Release.Name }}
{{- range $program, $port := dict "nsqd" 4151 "nsqlookupd" 4161 "nsqadmin" 4171 }}
{{- $name := printf "%s-%s" $.Release.Name $program }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
spec:
  clusterIP: None
  selector:
    app: {{ $name }}
  ports:
    - port: {{ $port }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
spec:
  serviceName: {{ $name }}
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app: {{ $name }}
  template:
    metadata:
      labels:
        app: {{ $name }}
      annotations: {{ toJson $.Values.podAnnotations }}
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: {{ $name }}
          image: {{ $.Values.image.repository }}:{{ $.Values.image.tag }}
          livenessProbe:
            httpGet: {path: /ping, port: {{ $port }}}
            initialDelaySeconds: 5
            periodSeconds: 1
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /ping, port: {{ $port }}}
            periodSeconds: 1
            timeoutSeconds: 5
          command:
            - /{{ $program }}
{{- if eq $program "nsqadmin" }}
            - -lookupd-http-address={{ $lookupd }}:4161
{{- else if eq $program "nsqd" }}
            - -data-path=/data
            - -broadcast-address=$(POD_IP)
            - -lookupd-tcp-address={{ $lookupd }}:4160
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
          volumeMounts:
            - {name: data, mountPath: /data}
  replicas: 2
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
{{- end }}
{{- end }}
