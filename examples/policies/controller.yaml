# Limits what can be done with the controller's ServiceAccount; see docs/security.md. Requires Kubernetes 1.30 or
# later.
#
#   kubectl apply -f examples/policies/controller.yaml
#
# If Porpoise is not installed in pepr-system, change the ServiceAccount name in the matchConditions.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: porpoise-controller-statefulsets
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [CREATE, UPDATE] }
  matchConditions:
    - name: porpoise
      expression: request.userInfo.username == "system:serviceaccount:pepr-system:pepr-porpoise-watcher"
  variables:
    - name: cluster
      expression: >-
        has(object.metadata.labels) && "porpoise.dev/cluster" in object.metadata.labels
        ? object.metadata.labels["porpoise.dev/cluster"] : ""
    - name: pod
      expression: object.spec.template.spec
    - name: containers
      expression: "variables.pod.containers + (has(variables.pod.initContainers) ? variables.pod.initContainers : [])"
    - name: volumes
      expression: "has(variables.pod.volumes) ? variables.pod.volumes : []"
  validations:
    - expression: "!request.namespace.startsWith('kube-') && request.namespace != 'pepr-system'"
      message: Porpoise may not create a StatefulSet in a Kubernetes system namespace or in its own namespace.
    - expression: >-
        variables.cluster != "" && object.metadata.name.startsWith(variables.cluster + "-") &&
        has(variables.pod.serviceAccountName) && (variables.pod.serviceAccountName == variables.cluster ||
        authorizer.serviceAccount(request.namespace, variables.pod.serviceAccountName)
        .group("porpoise.dev").resource("mysqlclusters").namespace(request.namespace).name(variables.cluster)
        .check("get").allowed())
      message: A Porpoise StatefulSet must have its cluster's label and name, and use a ServiceAccount with that cluster's Role.
    - expression: >-
        !authorizer.serviceAccount(request.namespace, variables.pod.serviceAccountName)
        .group("").resource("secrets").namespace(request.namespace).check("get").allowed()
      message: The ServiceAccount of a cluster's pods must not have permission to read Secrets.
    - expression: >-
        !(has(variables.pod.hostNetwork) && variables.pod.hostNetwork) &&
        !(has(variables.pod.hostPID) && variables.pod.hostPID) &&
        !(has(variables.pod.hostIPC) && variables.pod.hostIPC)
      message: Porpoise's pods may not use host namespaces or other node resources.
    - expression: >-
        variables.containers.all(c, has(c.securityContext) &&
        has(c.securityContext.allowPrivilegeEscalation) && !c.securityContext.allowPrivilegeEscalation &&
        !(has(c.securityContext.capabilities) && has(c.securityContext.capabilities.add)))
      message: Porpoise's containers must be unprivileged.
    - expression: >-
        variables.volumes.all(v, has(v.emptyDir) || has(v.configMap) || has(v.secret) || has(v.projected))
      message: Porpoise's pods may mount only emptyDir, configMap, secret and projected volumes.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: porpoise-controller-statefulsets
spec:
  policyName: porpoise-controller-statefulsets
  validationActions: [Deny]
---
# The Jobs of backups and restores, the Deployments and DaemonSets of other components, and the trial pods of preflight checks.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: porpoise-controller-jobs
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [batch], apiVersions: [v1], resources: [jobs], operations: [CREATE] }
      - { apiGroups: [apps], apiVersions: [v1], resources: [deployments, daemonsets], operations: [CREATE, UPDATE] }
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE] }
  matchConditions:
    # The dry run of a replacement pod must get the same response as the StatefulSet controller would.
    - name: not-a-pod-dry-run
      expression: request.kind.kind != "Pod" || !request.dryRun
    - name: porpoise
      expression: request.userInfo.username == "system:serviceaccount:pepr-system:pepr-porpoise-watcher"
  variables:
    - name: pod
      expression: "request.kind.kind == 'Pod' ? dyn(object).spec : dyn(object).spec.template.spec"
    - name: account
      expression: "has(variables.pod.serviceAccountName) ? variables.pod.serviceAccountName : 'default'"
    - name: containers
      expression: "variables.pod.containers + (has(variables.pod.initContainers) ? variables.pod.initContainers : [])"
  validations:
    - expression: "!request.namespace.startsWith('kube-') && request.namespace != 'pepr-system'"
      message: Porpoise may not create a pod, Job, Deployment or DaemonSet in a Kubernetes system namespace or in its own namespace.
    - expression: >-
        !authorizer.serviceAccount(request.namespace, variables.account)
        .group("").resource("secrets").namespace(request.namespace).check("get").allowed()
      message: The ServiceAccount of a pod, Job, Deployment or DaemonSet must not have permission to read Secrets.
    - expression: >-
        !(has(variables.pod.hostNetwork) && variables.pod.hostNetwork) &&
        !(has(variables.pod.hostPID) && variables.pod.hostPID) &&
        !(has(variables.pod.hostIPC) && variables.pod.hostIPC)
      message: Porpoise's pods may not use host namespaces or other node resources.
    - expression: >-
        variables.containers.all(c, has(c.securityContext) &&
        has(c.securityContext.allowPrivilegeEscalation) && !c.securityContext.allowPrivilegeEscalation &&
        !(has(c.securityContext.capabilities) && has(c.securityContext.capabilities.add)))
      message: Porpoise's containers must be unprivileged.
    - expression: "!has(variables.pod.volumes) || variables.pod.volumes.all(v, !has(v.hostPath))"
      message: Porpoise's pods may not mount hostPath volumes.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: porpoise-controller-jobs
spec:
  policyName: porpoise-controller-jobs
  validationActions: [Deny]
---
# A Secret of type service-account-token would give access to the token of any ServiceAccount in its namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: porpoise-controller-secrets
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [secrets], operations: [CREATE] }
  matchConditions:
    - name: porpoise
      expression: request.userInfo.username == "system:serviceaccount:pepr-system:pepr-porpoise-watcher"
  validations:
    - expression: object.type in ["Opaque", "kubernetes.io/tls"]
      message: Porpoise may create only Secrets of type Opaque or kubernetes.io/tls.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: porpoise-controller-secrets
spec:
  policyName: porpoise-controller-secrets
  validationActions: [Deny]
---
# The controller has permission to patch pods only so that it can grant it to each cluster's Role, which is limited
# to that cluster's pods.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: porpoise-controller-pods
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [UPDATE] }
  matchConditions:
    - name: porpoise
      expression: request.userInfo.username == "system:serviceaccount:pepr-system:pepr-porpoise-watcher"
  validations:
    - expression: "false"
      message: Porpoise's controller may not modify pods.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: porpoise-controller-pods
spec:
  policyName: porpoise-controller-pods
  validationActions: [Deny]
