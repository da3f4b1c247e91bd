# The Argo CD health check for every Porpoise kind. Merge it into the ConfigMap argocd-cm (docs/gitops.md).
data:
  resource.customizations: |
    porpoise.dev/*:
      health.lua: |
        local status = obj.status or {}
        local found = {}
        for _, condition in ipairs(status.conditions or {}) do found[condition.type] = condition end
        local function isTrue(name) return found[name] ~= nil and found[name].status == "True" end
        local function report(health, name) return { status = health, message = found[name].message } end

        if isTrue("Failed") then return report("Degraded", "Failed") end
        if isTrue("Complete") then return report("Healthy", "Complete") end
        if status.observedGeneration ~= obj.metadata.generation or not (found.Ready or found.Complete) then
          return { status = "Progressing", message = "Waiting for the controller." }
        end
        if isTrue("Stalled") then return report("Degraded", "Stalled") end
        if isTrue("Reconciling") then return report("Progressing", "Reconciling") end
        if found.Complete then return report("Progressing", "Complete") end
        -- A requested stop or suspension counts as healthy, so that it does not hold up later sync waves.
        local isIdle = found.Ready.reason == "Stopped" or found.Ready.reason == "Suspended"
        return report((isTrue("Ready") or isIdle) and "Healthy" or "Progressing", "Ready")
