# The one truth about kind MySQLBackupStore: schema, defaults and every rule that one object can decide by itself (CEL).
# `npm run generate` makes api/generated/mysqlbackupstore.ts and docs/api.md from it. How messages are written: mysqlcluster.yaml.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: mysqlbackupstores.porpoise.dev
  labels:
    app.kubernetes.io/name: porpoise
    app.kubernetes.io/managed-by: porpoise
spec:
  group: porpoise.dev
  scope: Namespaced
  names:
    kind: MySQLBackupStore
    listKind: MySQLBackupStoreList
    plural: mysqlbackupstores
    singular: mysqlbackupstore
    shortNames: [mystore]
    categories: [porpoise]
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - { name: Location, type: string, jsonPath: .status.location, description: Where it is }
        - { name: Phase, type: string, jsonPath: .status.phase, description: Whether it answers }
        - { name: Backups, type: integer, jsonPath: .status.backups, description: Backups that it holds }
        - { name: Size, type: string, jsonPath: .status.size, description: What it holds altogether }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: A place for the backups of many clusters, which name it in spec.backup.stores[].ref. Deleting it deletes nothing in it.
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 50
              messageExpression: >-
                'metadata.name: must have at most 50 characters; got %d. Shorten it.'.format([self.metadata.name.size()])
          properties:
            apiVersion: { type: string, description: Always porpoise.dev/v1. }
            kind: { type: string, description: Always MySQLBackupStore. }
            metadata: { type: object }
            spec:
              type: object
              description: Where it is, and who may use it.
              x-kubernetes-validations:
                - rule: "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.pvc) ? 1 : 0) + (has(self.nfs) ? 1 : 0) == 1"
                  message: "takes one of s3, gcs, azure, pvc, nfs; got none or more. Keep one."
                - rule: "!has(self.pvc) || !has(self.allowedNamespaces) || self.allowedNamespaces.size() == 0"
                  fieldPath: .allowedNamespaces
                  message: "spec.allowedNamespaces: a volume belongs to one namespace; got pvc. Remove it, or use nfs."
              properties:
                secretName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: &objectName [{ rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')", messageExpression: "'must be a name in Kubernetes; got ' + self + '. Use small letters, digits, dashes and dots.'" }], description: "Secret with the credentials; the cloud's own identity of serviceAccountName when absent." }
                serviceAccountName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: *objectName, description: "ServiceAccount, in the namespace of each cluster, of the pods that read and write there, for a cloud that knows it (workload identity); one without any rights when absent." }
                s3:
                  type: object
                  required: [bucket]
                  description: Amazon S3, or anything that speaks its protocol.
                  properties:
                    bucket: { type: string, minLength: 3, maxLength: 63, description: Name of the bucket. }
                    prefix: { type: string, maxLength: 512, description: Prefix of all names in it. }
                    region: { type: string, maxLength: 63, description: Its region. }
                    endpoint: { type: string, maxLength: 512, x-kubernetes-validations: [{ rule: "self.matches('^https?://[^ ]+$')", messageExpression: "'spec.s3.endpoint: must be an address; got ' + self + '. Write it as https://s3.example.com.'" }], description: "Address, if it is not Amazon's." }
                    pathStyle: { type: boolean, default: false, description: "true puts the bucket into the path, as most services other than Amazon need." }
                    caSecretName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: *objectName, description: Secret with the ca.crt to check the address with. }
                gcs:
                  type: object
                  required: [bucket]
                  description: Google Cloud Storage.
                  properties:
                    bucket: { type: string, minLength: 3, maxLength: 222, description: Name of the bucket. }
                    prefix: { type: string, maxLength: 512, description: Prefix of all names in it. }
                azure:
                  type: object
                  required: [container]
                  description: Azure Blob Storage.
                  properties:
                    container: { type: string, minLength: 3, maxLength: 63, description: Name of the container. }
                    prefix: { type: string, maxLength: 512, description: Prefix of all names in it. }
                    endpoint: { type: string, maxLength: 512, x-kubernetes-validations: [{ rule: "self.matches('^https?://[^ ]+$')", messageExpression: "'spec.azure.endpoint: must be an address; got ' + self + '. Write it as https://shop.blob.core.windows.net.'" }], description: "Address of the storage account, such as https://shop.blob.core.windows.net." }
                pvc:
                  type: object
                  required: [claimName]
                  description: A volume of the namespace that several pods may mount at once.
                  properties:
                    claimName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: *objectName, description: Name of the PersistentVolumeClaim. }
                    path: { type: string, maxLength: 1024, x-kubernetes-validations: [{ rule: "!self.startsWith('/') && !self.contains('..')", messageExpression: "'spec.pvc.path: must be names with slashes between them; got ' + self + '. Write it as backups/shop.'" }], description: Directory in it. }
                nfs:
                  type: object
                  required: [server, path]
                  description: An NFS server.
                  properties:
                    server: { type: string, minLength: 1, maxLength: 253, description: Host name or address. }
                    path: { type: string, minLength: 1, maxLength: 1024, x-kubernetes-validations: [{ rule: "self.startsWith('/')", messageExpression: "'spec.nfs.path: must begin with a slash; got ' + self + '. Write it as /exports/mysql.'" }], description: Directory it exports. }
                allowedNamespaces:
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: set
                  description: "Other namespaces whose clusters may use it, or [\"*\"]. Their Jobs are given its credentials: whoever may read Secrets there can read everything that it holds."
                  items: { type: string, minLength: 1, maxLength: 63 }
            status:
              type: object
              description: The store as it was seen last. Written by Porpoise alone.
              properties:
                phase: { type: string, enum: [Checking, Ready, Unreachable], description: "Whether it answers, in one word; the conditions say why." }
                observedGeneration: { type: integer, format: int64, description: metadata.generation this status is about. }
                conditions:
                  type: array
                  maxItems: 16
                  description: The current state of the store, and since when.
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
                location: { type: string, maxLength: 2048, description: "Where it is, such as s3://shop-mysql/prod." }
                backups: { type: integer, format: int64, description: Complete backups that it holds. }
                size: { type: string, maxLength: 20, description: "What it holds altogether, such as 120Gi." }
                checkedAt: { type: string, format: date-time, description: When it was last checked. }
