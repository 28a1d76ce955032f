# The health of a RustQueue for Argo CD: kubectl patch configmap argocd-cm -n argocd --patch-file k8s/argocd-health.yaml
data:
  resource.customizations.health.rustqueue.io_RustQueue: |
    local status = obj.status or {}
    if status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "waiting for the operator to observe the change"}
    end
    local is = {}
    for _, condition in ipairs(status.conditions or {}) do is[condition.type] = condition.status == "True" end
    if is.Stalled then return {status = "Degraded", message = status.message} end
    if is.Ready then return {status = "Healthy", message = status.message} end
    return {status = "Progressing", message = status.message}
