# The certificates of the Brokers and the proxy from cert-manager, for a RustQueue named rustqueue in prod (docs/operations/tls.md).
# The first three objects make a private CA. If you have an issuer, leave them out and name yours in the last two.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: rustqueue-self-signed}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: rustqueue-ca}
spec:
  isCA: true
  commonName: rustqueue-ca
  secretName: rustqueue-ca
  duration: 87600h
  # A renewal keeps the key. With a new key it would be another CA, which nobody trusts yet.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {name: rustqueue-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: rustqueue-ca}
spec:
  ca: {secretName: rustqueue-ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: rustqueue-tls}
spec:
  secretName: rustqueue-tls
  # A Broker also needs the proxy's names, because a tunnel passes TLS through.
  dnsNames: ["*.rustqueue-brokers.prod.svc", rustqueue-proxy, rustqueue-proxy.prod.svc]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {name: rustqueue-ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: rustqueue-proxy-tls}
spec:
  secretName: rustqueue-proxy-tls
  dnsNames: [rustqueue-proxy, rustqueue-proxy.prod.svc]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {name: rustqueue-ca}
