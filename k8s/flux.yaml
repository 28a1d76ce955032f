# RustQueue under Flux (docs/operations/kubernetes.md). Set the URL of your copy of this repository, and your image.
# Three Nodes need the label rustqueue.io/eligible=true.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: rustqueue
  namespace: prod
spec:
  interval: 1h
  url: https://git.example/rustqueue.git
  ref:
    tag: v0.18.0
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: rustqueue
  namespace: prod
spec:
  interval: 10m
  # Longer than queue.rollout.timeoutSeconds, which values-production.yaml sets to an hour. Flux's default is 5 minutes.
  timeout: 70m
  chart:
    spec:
      chart: helm/rustqueue
      sourceRef: {kind: GitRepository, name: rustqueue}
      # This list replaces values.yaml, so it names that file first.
      valuesFiles:
        - helm/rustqueue/values.yaml
        - helm/rustqueue/values-production.yaml
  install:
    crds: CreateReplace
    # The install fails while too few Nodes have the label. Retries by remediation would uninstall the queue.
    strategy: {name: RetryOnFailure, retryInterval: 2m}
  upgrade:
    # By default Flux skips the CRDs in an upgrade, and the chart then refuses every field that they lack.
    crds: CreateReplace
    # A canary, maintenance or a scale-down can wait for days, which no timeout covers. The RustQueue's status shows the rollout.
    disableWait: true
    # A rollback would restart the Brokers again, and cannot lower a raised feature level.
    remediation: {retries: 0, remediateLastFailure: false}
  values:
    queue:
      image: registry.example/rustqueue:0.18.0
      replicas: 3
