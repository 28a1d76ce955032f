# Declares the shop's Topics for the queue `rustqueue`: kubectl apply -n NAMESPACE -k examples/shop
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
configMapGenerator:
  - name: shop-topics
    files: [topics.toml]
    options:
      labels:
        rustqueue.io/topics: rustqueue
      # With a suffix, each edit would leave an old copy behind, which conflicts with the new one.
      disableNameSuffixHash: true
