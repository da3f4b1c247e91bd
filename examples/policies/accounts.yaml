# A user who chooses the ServiceAccount of the MySQL pods or backup Jobs (spec.pod.serviceAccountName,
# spec.backup.stores[].serviceAccountName) gains its Kubernetes and cloud permissions. This policy allows that only
# for users who can already create pods or tokens for that ServiceAccount. Objects that already specify a
# ServiceAccount keep working, and their other fields can be changed. Requires Kubernetes 1.30 or later. Install
# Porpoise first.
#
#   kubectl apply -f examples/policies/accounts.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: porpoise-accounts
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [porpoise.dev]
        apiVersions: [v1]
        resources: [mysqlclusters, mysqlbackupstores]
        operations: [CREATE, UPDATE]
  variables:
    # The new and the previous spec.
    - name: specs
      expression: "request.operation == 'UPDATE' ? [dyn(object.spec), dyn(oldObject.spec)] : [dyn(object.spec)]"
    - name: pods
      expression: >-
        variables.specs.map(spec, (has(spec.pod) ? [dyn(spec.pod)] : []) +
        (has(spec.witness) && has(spec.witness.pod) ? [dyn(spec.witness.pod)] : []) +
        (has(spec.readReplicas) ? spec.readReplicas.filter(pool, has(pool.pod)).map(pool, dyn(pool.pod)) : []))
    # The spec of a MySQLBackupStore is itself a store definition.
    - name: stores
      expression: >-
        variables.specs.map(spec, [dyn(spec)] +
        (has(spec.backup) && has(spec.backup.stores) ? spec.backup.stores.map(store, dyn(store)) : []))
    - name: accounts
      expression: >-
        (request.operation == "UPDATE" ? [0, 1] : [0]).map(i, (variables.pods[i] + variables.stores[i])
        .filter(one, has(one.serviceAccountName)).map(one, string(one.serviceAccountName)))
    - name: added
      expression: "variables.accounts[0].filter(one, variables.accounts.size() == 1 || !(one in variables.accounts[1]))"
  validations:
    - expression: >-
        variables.added.all(one,
        authorizer.group("").resource("pods").namespace(request.namespace).check("create").allowed() ||
        authorizer.group("").resource("serviceaccounts").subresource("token").namespace(request.namespace).name(one)
        .check("create").allowed())
      messageExpression: >-
        "serviceAccountName: " + variables.added.join(", ") +
        " requires permission to create pods, or tokens for that ServiceAccount. Ask an administrator, or remove the field."
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: porpoise-accounts
spec:
  policyName: porpoise-accounts
  validationActions: [Deny]
