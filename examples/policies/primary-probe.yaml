# Lets the controller open connections to port 3306 of the MySQL pods, which the operator's own NetworkPolicy
# denies. Where NetworkPolicies are enforced, the condition PrimaryReachable is Unknown without this. Policies that
# restrict ingress to the MySQL pods still apply (docs/troubleshooting.md#clients-cannot-reach-the-primary).
#
# Do not apply this if you installed Porpoise without its NetworkPolicies. As the controller's only egress policy,
# it would block access to the API server.
#
#   kubectl apply -f examples/policies/primary-probe.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: porpoise-primary-probe
  namespace: pepr-system
spec:
  podSelector:
    matchLabels: { app: pepr-porpoise-watcher }
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector: {}
          podSelector:
            matchLabels: { app.kubernetes.io/managed-by: porpoise, app.kubernetes.io/component: instance }
      ports: [{ port: 3306 }]
