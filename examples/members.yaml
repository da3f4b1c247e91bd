# Two instances and a witness in three zones, read replicas for reporting on dedicated nodes, and a replica delayed
# by one hour for recovering deleted data. See docs/members.md.
apiVersion: porpoise.dev/v1
kind: MySQLCluster
metadata:
  name: shop
spec:
  instances: 2
  witness:
    pod:
      nodeSelector: { topology.kubernetes.io/zone: c } # a zone without a MySQL instance
  pod:
    antiAffinity: required
    topologyKey: topology.kubernetes.io/zone
  readReplicas:
    - name: reports # served by shop-reports and shop-replicas
      instances: 2
      resources: { requests: { memory: 4Gi } }
      pod:
        nodeSelector: { pool: reports }
    - name: hourago # Service shop-hourago only
      delay: 1h
  update:
    strategy: rolling
