# The one truth about kind MySQLReadPool: schema, defaults and every rule that one object can decide by itself (CEL).
# `npm run generate` makes api/generated/mysqlreadpool.ts and docs/api.md from it. How messages are written: mysqlcluster.yaml.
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
        - { name: Cluster, type: string, jsonPath: .spec.cluster, description: The cluster it is part of }
        - { name: Pool, type: string, jsonPath: .spec.pool, description: Its name in spec.readReplicas }
        - { name: Wanted, type: integer, jsonPath: .spec.instances, description: How many there are to be }
        - { name: Instances, type: integer, jsonPath: .status.instances, description: How many there are }
        - { name: Phase, type: string, jsonPath: .status.phase, description: What is being done }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: >-
            The size of a pool of read replicas, as an object of its own that a HorizontalPodAutoscaler can aim at. While it
            is there, instances of that pool in spec.readReplicas follows it. Deleting it leaves the pool as it is.
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLReadPool. }
            metadata: { type: object }
            spec:
              type: object
              required: [cluster, pool]
              description: Which pool, and how large.
              x-kubernetes-validations:
                - rule: self.cluster == oldSelf.cluster
                  fieldPath: .cluster
                  message: "spec.cluster: fixed at creation. Make a new MySQLReadPool."
                - rule: self.pool == oldSelf.pool
                  fieldPath: .pool
                  message: "spec.pool: fixed at creation. Make a new MySQLReadPool."
              properties:
                cluster:
                  type: string
                  minLength: 1
                  maxLength: 32
                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                  description: Name of the MySQLCluster, in this namespace. Fixed at creation.
                pool:
                  type: string
                  minLength: 1
                  maxLength: 15
                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                  description: Name of the pool in its spec.readReplicas. Fixed at creation.
                instances:
                  type: integer
                  format: int32
                  default: 1
                  description: Number of instances in the pool. Leave it out of git where an autoscaler sets it.
                  x-kubernetes-validations:
                    - rule: self >= 1 && self <= 5
                      messageExpression: >-
                        'spec.instances: must be 1 to 5; got %d. To have none, remove the pool from spec.readReplicas.'.format([self])
            status:
              type: object
              description: The pool as it is. Written by Porpoise alone.
              properties:
                phase: { type: string, enum: [Scaling, Ready, Waiting], description: "What is being done, in one word; the conditions say why." }
                observedGeneration: { type: integer, format: int64, description: metadata.generation this status is about. }
                conditions:
                  type: array
                  maxItems: 16
                  description: The current state of the pool, and since when.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type: { type: string, maxLength: 64, description: "Ready." }
                      status: { type: string, enum: ["True", "False", Unknown], description: Whether it holds. }
                      reason: { type: string, maxLength: 64, description: "Why, in one word." }
                      message: { type: string, maxLength: 4096, description: "Why, in a sentence." }
                      lastTransitionTime: { type: string, format: date-time, description: When status last changed. }
                      observedGeneration: { type: integer, format: int64, description: metadata.generation it is about. }
                instances: { type: integer, format: int32, description: Instances that there are. }
                selector: { type: string, maxLength: 512, description: Label selector of their pods. }
