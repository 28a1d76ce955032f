# The health of a RustQueue for Argo CD: kubectl patch configmap argocd-cm -n argocd --patch-file k8s/argocd-health.yaml
data:
  resource.customizations.health.rustqueue.io_RustQueue: |
    local status = obj.status or {}
    if (obj.metadata.annotations or {})["rustqueue.io/pause-reconciliation"] == "true" then
      return {status = "Suspended", message = "reconciliation is paused by the annotation rustqueue.io/pause-reconciliation"}
    end
    if status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "waiting for the operator to observe the change"}
    end
    local is = {}
    for _, condition in ipairs(status.conditions or {}) do is[condition.type] = condition.status == "True" end
    if is.Stalled then return {status = "Degraded", message = status.message} end
    if is.Ready then return {status = "Healthy", message = status.message} end
    -- These waits last until a person acts or the consumers have caught up, and nothing is wrong meanwhile.
    local deliberate = {RolloutPaused = true, RolloutAwaitingApproval = true, Maintenance = true, Draining = true,
                        WaitingForKodoProducerRestart = true}
    if deliberate[status.phase] then return {status = "Suspended", message = status.message} end
    return {status = "Progressing", message = status.message}
