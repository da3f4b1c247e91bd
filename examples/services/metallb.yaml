# MetalLB on bare metal: one address from the pool "databases" for writes, and one for reads.
apiVersion: porpoise.dev/v1
kind: MySQLCluster
metadata: { name: shop }
spec:
  services:
    primary:
      type: LoadBalancer
      annotations: { metallb.io/address-pool: databases }
    replicas:
      type: LoadBalancer
      annotations: { metallb.io/address-pool: databases }
