# Adds a rule of your own to the production policy (docs/policy.md): backups must be encrypted. Like the built-in
# rules, it applies to enforcing namespaces and rejects only new violations. Requires Kubernetes 1.30 or later.
#
#   kubectl apply -f examples/policies/custom-rule.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: mysql-encrypted-backups
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [porpoise.dev]
        apiVersions: [v1]
        resources: [mysqlclusters]
        operations: [CREATE, UPDATE]
  variables:
    # Whether the new object, and the stored one if there is any, violates the rule.
    - name: violations
      expression: >-
        (request.operation == 'UPDATE' ? [object, oldObject] : [object]).map(cluster,
        has(cluster.spec.backup) && has(cluster.spec.backup.stores) && !has(cluster.spec.backup.encryption))
  validations:
    # Without the second condition, the rule would also block the controller's updates of existing clusters.
    - expression: "!variables.violations[0] || (request.operation == 'UPDATE' && variables.violations[1])"
      message: "spec.backup.encryption: backups must be encrypted. Set secretName."
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: mysql-encrypted-backups
spec:
  policyName: mysql-encrypted-backups
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels: { porpoise.dev/policy: enforce }
