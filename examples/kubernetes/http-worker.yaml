# A worker for the Channel orders/billing that uses one of the client libraries. Run it in the queue's namespace.
# Change the image, the command and the namespace. To scale it by its backlog, add the ScaledObject from worker.yaml.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing
  namespace: prod
spec:
  # It has no `replicas`, so that applying it again does not undo the scaling.
  selector:
    matchLabels: {app: billing}
  template:
    metadata:
      labels: {app: billing}
    spec:
      # The worker's grace period of 20 s, 5 s for its last reports, and some slack. Raise both if your jobs need longer.
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      containers:
        - name: worker
          image: registry.example/billing:1
          # Start it without a shell, which would not pass SIGTERM on.
          command: [python3, worker.py, orders, billing, $(RUSTQUEUE_URL)]
          env:
            - name: RUSTQUEUE_URL
              value: http://rustqueue-proxy:4151
            - name: HEALTH_ADDRESS
              value: 0.0.0.0:8080
            # Only a secured cluster needs this: kubectl create secret generic billing-queue --from-file=token=billing.token
            - name: RUSTQUEUE_TOKEN
              valueFrom:
                secretKeyRef: {name: billing-queue, key: token, optional: true}
          # This restarts a worker that is frozen or stuck. An outage of the queue doesn't fail it.
          livenessProbe:
            httpGet: {path: /, port: 8080}
            periodSeconds: 20
            timeoutSeconds: 10
          resources:
            requests: {cpu: 100m, memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
