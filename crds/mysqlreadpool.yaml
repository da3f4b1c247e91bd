# Source of truth for MySQLReadPool: schema, defaults and the CEL rules that depend only on the object itself.
# `npm run generate` derives api/generated/mysqlreadpool.ts and docs/api.md from it.
# See mysqlcluster.yaml for the message conventions.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: mysqlreadpools.porpoise.dev
  labels:
    app.kubernetes.io/name: porpoise
    app.kubernetes.io/managed-by: porpoise
spec:
  group: porpoise.dev
  scope: Namespaced
  names:
    kind: MySQLReadPool
    listKind: MySQLReadPoolList
    plural: mysqlreadpools
    singular: mysqlreadpool
    shortNames: [mypool]
    categories: [porpoise]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.instances
          statusReplicasPath: .status.instances
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - { name: Cluster, type: string, jsonPath: .spec.cluster, description: "Cluster that contains the pool" }
        - { name: Pool, type: string, jsonPath: .spec.pool, description: "Name of the pool in spec.readReplicas" }
        - { name: Wanted, type: integer, jsonPath: .spec.instances, description: "Desired number of instances" }
        - { name: Instances, type: integer, jsonPath: .status.instances, description: "Current number of instances" }
        - { name: Phase, type: string, jsonPath: .status.phase, description: "Current phase" }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: >-
            MySQLReadPool exposes the size of a read replica pool as a scale target for a HorizontalPodAutoscaler.
            While it exists, it controls the pool's instances field in the cluster's spec.readReplicas. Deleting it
            leaves the pool at its current size.
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLReadPool. }
            metadata: { type: object }
            spec:
              type: object
              required: [cluster, pool]
              description: The pool and its desired size.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: cannot be changed after creation. Create a new MySQLReadPool."
                - rule: self.pool == oldSelf.pool
                  fieldPath: .pool
                  message: "spec.pool: cannot be changed after creation. Create a new MySQLReadPool."
              properties:
                cluster:
                  type: string
                  minLength: 1
                  maxLength: 32
                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                  description: Name of the MySQLCluster, in this namespace. Immutable.
                pool:
                  type: string
                  minLength: 1
                  maxLength: 15
                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                  description: Name of the pool in the cluster's spec.readReplicas. Immutable.
                instances:
                  type: integer
                  format: int32
                  default: 1
                  description: >-
                    Number of instances in the pool. Omit it from your manifests if an autoscaler manages it.
                  x-kubernetes-validations:
                    - rule: self >= 1 && self <= 5
                      messageExpression: >-
                        'spec.instances: must be 1 to 5; got %d. To have none, remove the pool from spec.readReplicas.'.format([self])
            status:
              type: object
              description: Observed state of the pool. Read-only.
              # Flux and Helm (kstatus) treat an object without a status as healthy.
              default: { observedGeneration: -1 }
              properties:
                phase: { type: string, enum: [Scaling, Ready, Waiting], description: "Current phase. The conditions give details." }
                observedGeneration: { type: integer, format: int64, description: "The metadata.generation that this status describes." }
                conditions:
                  type: array
                  maxItems: 16
                  description: Conditions of the pool.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: { type: string, maxLength: 64, description: "Condition type: Ready." }
                      status: { type: string, enum: ["True", "False", Unknown], description: "Status of the condition: True, False or Unknown." }
                      reason: { type: string, maxLength: 64, description: "Machine-readable reason for the condition's status." }
                      message: { type: string, maxLength: 4096, description: "Human-readable explanation of the condition's status." }
                      lastTransitionTime: { type: string, format: date-time, description: "Time at which the condition's status last changed." }
                      observedGeneration: { type: integer, format: int64, description: "The metadata.generation that this condition describes." }
                instances: { type: integer, format: int32, description: "Current number of instances." }
                selector: { type: string, maxLength: 512, description: "Label selector of the pool's pods." }
