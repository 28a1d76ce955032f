# For the certificates of k8s/cert-manager.yaml (docs/operations/tls.md).
queue:
  clientTlsSecretName: rustqueue-tls
  proxyTlsSecretName: rustqueue-proxy-tls
  rollout:
    # cert-manager also rewrites the annotations of a Secret, which need not restart the Brokers.
    secretRevision: Content
  podTemplate:
    # The proxy trusts a bundle of yours. The ca.crt of cert-manager never holds an old and a new CA together.
    proxy:
      env: [{name: RUSTQUEUE_PROXY_BROKER_CA_FILE, value: /run/trust/trust.pem}]
      volumes: [{name: trust, configMap: {name: rustqueue-trust}}]
      volumeMounts: [{name: trust, mountPath: /run/trust, readOnly: true}]
