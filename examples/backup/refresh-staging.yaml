# Replaces the data of staging/staging with the latest backup of production/shop every night. See docs/staging.md.
apiVersion: batch/v1
kind: CronJob
metadata: { name: refresh, namespace: staging }
spec:
  schedule: "0 5 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # The restore continues without this pod, so a retry would queue a second one.
      backoffLimit: 0
      template:
        spec:
          serviceAccountName: refresh
          restartPolicy: Never
          securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
          containers:
            - name: refresh
              image: REGISTRY/porpoise:0.8.0
              command: [node, /porpoise/kubectl-porpoise.js]
              args: [restore, staging, -n, staging, --from=production/shop, --auto-accept, --yes]
              resources: { requests: { cpu: 10m, memory: 128Mi }, limits: { memory: 256Mi } }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: refresh, namespace: staging }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: refresh, namespace: staging }
rules:
  - { apiGroups: [porpoise.dev], resources: [mysqlclusters], resourceNames: [staging], verbs: [get] }
  - { apiGroups: [porpoise.dev], resources: [mysqlrestores], verbs: [create, get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: refresh, namespace: staging }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: refresh }
subjects: [{ kind: ServiceAccount, name: refresh, namespace: staging }]
---
# In production, the CronJob can only find the latest backup.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: refresh-staging, namespace: production }
rules:
  - { apiGroups: [porpoise.dev], resources: [mysqlclusters], resourceNames: [shop], verbs: [get] }
  - { apiGroups: [porpoise.dev], resources: [mysqlbackups], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: refresh-staging, namespace: production }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: refresh-staging }
subjects: [{ kind: ServiceAccount, name: refresh, namespace: staging }]
