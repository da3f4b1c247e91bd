# Restricts the pods of a MySQLCluster to the EndpointSlices of their own Services; see docs/security.md. Requires
# Kubernetes 1.30 or later. Install Porpoise first.
#
#   kubectl apply -f examples/policies/endpointslices.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: porpoise-endpointslices
spec:
  failurePolicy: Fail
  # The policy is evaluated for each MySQLCluster in the request's namespace.
  paramKind:
    apiVersion: porpoise.dev/v1
    kind: MySQLCluster
  matchConstraints:
    resourceRules:
      - apiGroups: [discovery.k8s.io]
        apiVersions: [v1]
        resources: [endpointslices]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: account-of-the-namespace
      expression: request.userInfo.username.startsWith("system:serviceaccount:" + request.namespace + ":")
  variables:
    - name: slices
      expression: "authorizer.group('discovery.k8s.io').resource('endpointslices').namespace(request.namespace)"
    # Recognises the pods by the slices that the cluster's Role lets them write, whichever ServiceAccount they use.
    - name: isOfItsPods
      expression: >-
        !variables.slices.check("update").allowed() &&
        authorizer.group("porpoise.dev").resource("mysqlclusters").namespace(request.namespace)
        .name(params.metadata.name).check("get").allowed()
    # A Service with IPv4 and IPv6 has a second slice.
    - name: service
      expression: object.metadata.name.replace(".second", "")
  validations:
    - expression: "!variables.isOfItsPods || variables.slices.name(variables.service).check('update').allowed()"
      message: The pods of a MySQLCluster may write only the EndpointSlices of that cluster's Services.
    - expression: >-
        !variables.isOfItsPods ||
        (has(object.metadata.labels) && "kubernetes.io/service-name" in object.metadata.labels &&
        object.metadata.labels["kubernetes.io/service-name"] == variables.service)
      message: An EndpointSlice of a MySQLCluster must belong to the Service of the same name.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: porpoise-endpointslices
spec:
  policyName: porpoise-endpointslices
  validationActions: [Deny]
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
