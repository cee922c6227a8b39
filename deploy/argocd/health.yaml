# Argo CD health checks for EtcdCluster, EtcdBackup and EtcdBackupSchedule: see docs/integrations/gitops.md.
#
#   kubectl --namespace argocd patch configmap argocd-cm --type merge --patch-file deploy/argocd/health.yaml
#
# This is a patch and not a whole ConfigMap, because `kubectl apply` would remove Argo CD's other settings.
# The scripts use no string functions, so they do not need useOpenLibs. Without that, `os` is a module and not a global.
# `long_ago` is 15 min ago in UTC, which sorts as text. Argo CD's os.date ignores `!` if it is given a time, so the time is shifted instead.
#
# A sync wave ends only on Healthy or Degraded, and until then Argo CD applies no later commit. So nothing is Suspended, and what a
# commit can cause is Progressing for at most 15 min.
data:
  resource.customizations.health.etcd.etcd.io_EtcdCluster: |
    local os = require("os")
    local long_ago = os.date("%Y-%m-%dT%H:%M:%SZ", os.time(os.date("!*t")) - 15 * 60)

    -- The Ready condition, and all conditions that are true.
    local ready, active = nil, {}
    for _, condition in ipairs((obj.status or {}).conditions or {}) do
      if condition.type == "Ready" then ready = condition end
      if condition.status == "True" then active[condition.type] = condition end
    end
    local function health(status, condition)
      return { status = status, message = condition.reason .. ": " .. condition.message }
    end

    -- Not status.observedGeneration, which stays behind if the operator is stalled on storage.whenDeleted.
    if ready == nil or ready.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "Waiting for the operator to reconcile the spec." }
    end
    local is_overdue = ready.lastTransitionTime < long_ago
    local waiting = is_overdue and "Degraded" or "Progressing"
    if active.Stalled then return health("Degraded", active.Stalled) end

    -- Degraded fails a sync, so it is not for what an ordinary change passes through: a pod that is starting,
    -- or one that waits for a new node, for its volume, or for its eviction.
    if active.Degraded then
      local waits = { Unschedulable = true, FailedAttachVolume = true, FailedMount = true, EvictionRefused = true }
      local reason = active.Degraded.reason
      if reason == "MembersNotReady" or (active.Reconciling and waits[reason]) then
        return health(waiting, active.Degraded)
      end
      return health("Degraded", active.Degraded)
    end

    if active.Ready then return health("Healthy", active.Paused or ready) end
    if active.Paused then return health(active.Available and "Healthy" or "Degraded", ready) end
    return health(waiting, ready)

  resource.customizations.health.etcd.etcd.io_EtcdBackup: |
    local os = require("os")
    local long_ago = os.date("%Y-%m-%dT%H:%M:%SZ", os.time(os.date("!*t")) - 15 * 60)

    local status = obj.status or {}
    if status.phase == nil then
      return { status = "Progressing", message = "Waiting for the operator to start the backup." }
    end
    local snapshot = status.snapshot or {}
    if status.phase == "Failed" or snapshot.doubtful then
      return { status = "Degraded", message = status.message }
    end
    if status.phase == "Completed" then
      return { status = "Healthy", message = "The snapshot is stored as " .. (snapshot.key or "unknown") .. "." }
    end
    if status.phase == "Pending" and obj.metadata.creationTimestamp < long_ago then
      return { status = "Degraded", message = status.message or "The backup is still Pending." }
    end
    return { status = "Progressing", message = status.message or ("The backup is in phase " .. status.phase .. ".") }

  resource.customizations.health.etcd.etcd.io_EtcdBackupSchedule: |
    local os = require("os")
    local long_ago = os.date("%Y-%m-%dT%H:%M:%SZ", os.time(os.date("!*t")) - 15 * 60)

    local status = obj.status or {}
    if status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "Waiting for the operator to reconcile the spec." }
    end

    -- Healthy, as Argo CD rates a suspended CronJob.
    if obj.spec.suspend then return { status = "Healthy", message = "The schedule is suspended." } end
    if status.reason == "Hibernated" then return { status = "Healthy", message = status.message } end

    local is_new = obj.metadata.creationTimestamp >= long_ago
    if status.reason == "ClusterNotRunning" and is_new then return { status = "Progressing", message = status.message } end
    -- The CronJob of a paused cluster keeps running.
    if status.reason ~= nil and status.reason ~= "Paused" then
      return { status = "Degraded", message = status.message }
    end
    if status.lastFailure ~= nil then return { status = "Degraded", message = status.lastFailure } end
    if status.lastCompletedAt ~= nil then
      return { status = "Healthy", message = "The last backup completed at " .. status.lastCompletedAt .. "." }
    end
    return { status = "Healthy", message = status.message or "No backup has completed yet." }
