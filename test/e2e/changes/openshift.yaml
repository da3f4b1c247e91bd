# Simulates the OpenShift rule that restricts who can write pod addresses to an EndpointSlice.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: restricted-endpoints
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [discovery.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [endpointslices]
  variables:
    - name: addresses
      expression: "has(object.endpoints) && object.endpoints != null ? object.endpoints.map(one, one.addresses) : []"
    - name: former
      expression: "oldObject != null && has(oldObject.endpoints) && oldObject.endpoints != null ? oldObject.endpoints.map(one, one.addresses) : []"
  validations:
    - expression: >-
        variables.addresses == variables.former
        || !variables.addresses.exists(some, some.exists(one, one.startsWith('10.244.')))
        || authorizer.group('discovery.k8s.io').resource('endpointslices').subresource('restricted')
           .namespace(object.metadata.namespace).check('create').allowed()
      messageExpression: "'endpoint addresses ' + string(variables.addresses[0][0]) + ' are not allowed'"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: restricted-endpoints
spec:
  policyName: restricted-endpoints
  validationActions: [Deny]
---
# OpenShift grants this permission to the built-in EndpointSlice controller.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: restricted-endpoints
rules:
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices/restricted]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: restricted-endpoints
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: restricted-endpoints
subjects:
  - kind: ServiceAccount
    name: endpointslice-controller
    namespace: kube-system
