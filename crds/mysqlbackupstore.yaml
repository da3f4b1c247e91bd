# Source of truth for MySQLBackupStore: schema, defaults and the CEL rules that depend only on the object itself.
# `npm run generate` derives api/generated/mysqlbackupstore.ts and docs/api.md from it.
# See mysqlcluster.yaml for the message conventions.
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
        - { name: Location, type: string, jsonPath: .status.location, description: "Location of the store" }
        - { name: Phase, type: string, jsonPath: .status.phase, description: "Whether the store is reachable" }
        - { name: Backups, type: integer, jsonPath: .status.backups, description: "Number of backups in the store" }
        - { name: Size, type: string, jsonPath: .status.size, description: "Total size of the stored data" }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          description: >-
            MySQLBackupStore is a backup location that several clusters can share by referring to it in
            spec.backup.stores[].ref. Deleting the object deletes no stored data.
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
              description: >-
                Location of the store and the namespaces that may use it. Set exactly one of s3, gcs, azure, pvc and
                nfs.
              x-kubernetes-validations:
                - rule: "(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.pvc) ? 1 : 0) + (has(self.nfs) ? 1 : 0) == 1"
                  message: "requires exactly one of s3, gcs, azure, pvc, nfs; got none or several. Set exactly one."
                - rule: >-
                    !has(self.httpsProxy) || has(self.gcs) ||
                    has(self.s3) && (!has(self.s3.endpoint) || self.s3.endpoint.startsWith('https:')) ||
                    has(self.azure) && (!has(self.azure.endpoint) || self.azure.endpoint.startsWith('https:'))
                  fieldPath: .httpsProxy
                  message: "spec.httpsProxy: requires an s3, gcs or azure store with an HTTPS endpoint. Remove it, or use such a store."
                - rule: "!has(self.pvc) || !has(self.allowedNamespaces) || self.allowedNamespaces.size() == 0"
                  fieldPath: .allowedNamespaces
                  message: >-
                    spec.allowedNamespaces: a claim cannot be shared between namespaces; got pvc. Remove it, or use
                    nfs.
              properties:
                secretName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: &objectName [{ rule: "self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')", messageExpression: "'must be a valid Kubernetes name; got ' + self + '. Use lowercase letters, digits, dashes and dots.'" }], description: "Name of the Secret with the credentials. If unset, the workload identity of serviceAccountName is used." }
                serviceAccountName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: *objectName, description: "ServiceAccount for the pods that access the store, for workload identity. It must exist in each cluster's namespace. Defaults to a ServiceAccount without permissions." }
                httpsProxy:
                  type: object
                  required: [url]
                  description: Forward proxy for all HTTPS requests to an s3, gcs or azure store and to its token service.
                  x-kubernetes-validations:
                    # This rule is on the object, so that the error does not repeat a URL that contains a password.
                    - rule: "self.url.matches('^https?://[^ /@?#]+/?$')"
                      message: "spec.httpsProxy.url: must be an HTTP or HTTPS URL without a login or path. Use a value such as http://proxy.example.com:3128, and secretName for the login."
                  properties:
                    url: { type: string, maxLength: 300, description: "URL of the proxy without a login or path, such as http://proxy.example.com:3128." }
                    secretName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: *objectName, description: "Name of a Secret with the username and password for the proxy's Basic authentication." }
                    caSecretName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: *objectName, description: "Name of a Secret whose ca.crt is also trusted, for a proxy that inspects TLS or has an https URL." }
                s3:
                  type: object
                  required: [bucket]
                  description: Amazon S3 or S3-compatible object storage.
                  properties:
                    bucket: { type: string, minLength: 3, maxLength: 63, description: Name of the bucket. }
                    prefix: { type: string, maxLength: 512, description: "Prefix for all object names." }
                    region: { type: string, maxLength: 63, description: "Region of the bucket." }
                    endpoint: { type: string, maxLength: 512, x-kubernetes-validations: [{ rule: "self.matches('^https?://[^ ]+$')", messageExpression: "'spec.s3.endpoint: must be a URL; got ' + self + '. Use a value such as https://s3.example.com.'" }], description: "Endpoint URL of an S3-compatible service. Defaults to Amazon S3." }
                    pathStyle: { type: boolean, default: false, description: "If true, requests use path-style addressing, which most S3-compatible services require." }
                    caSecretName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: *objectName, description: "Name of a Secret whose ca.crt verifies the endpoint's certificate." }
                    storageClass:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: >-
                        Storage class of new objects, such as STANDARD_IA. It must allow immediate reads. Defaults to
                        the service's default class.
                      x-kubernetes-validations:
                        - rule: "self != 'GLACIER' && self != 'DEEP_ARCHIVE'"
                          messageExpression: "'spec.s3.storageClass: must allow immediate reads; got ' + self + '. Use a class such as STANDARD_IA or GLACIER_IR.'"
                    kmsKeyId: { type: string, minLength: 1, maxLength: 2048, description: "ID, ARN or alias of the KMS key that encrypts new objects (SSE-KMS). Defaults to the bucket's encryption." }
                gcs:
                  type: object
                  required: [bucket]
                  description: Google Cloud Storage.
                  properties:
                    bucket: { type: string, minLength: 3, maxLength: 222, description: Name of the bucket. }
                    prefix: { type: string, maxLength: 512, description: "Prefix for all object names." }
                    kmsKeyName: { type: string, minLength: 1, maxLength: 512, description: "Full resource name of the Cloud KMS key that encrypts new objects. Defaults to the bucket's encryption." }
                azure:
                  type: object
                  required: [container]
                  description: Azure Blob Storage.
                  properties:
                    container: { type: string, minLength: 3, maxLength: 63, description: Name of the container. }
                    prefix: { type: string, maxLength: 512, description: "Prefix for all object names." }
                    endpoint: { type: string, maxLength: 512, x-kubernetes-validations: [{ rule: "self.matches('^https?://[^ ]+$')", messageExpression: "'spec.azure.endpoint: must be a URL; got ' + self + '. Use a value such as https://shop.blob.core.windows.net.'" }], description: "URL of the storage account, such as https://shop.blob.core.windows.net." }
                    encryptionScope: { type: string, minLength: 3, maxLength: 63, description: "Encryption scope of new blobs, which selects their key. Defaults to the container's scope." }
                pvc:
                  type: object
                  required: [claimName]
                  description: >-
                    A PersistentVolumeClaim in the same namespace. With ReadWriteOnce, the binary log archiver and the
                    backup and restore Jobs all run on one node. A ReadWriteOncePod claim cannot hold the archive.
                  properties:
                    claimName: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: *objectName, description: Name of the PersistentVolumeClaim. }
                    path: { type: string, maxLength: 1024, x-kubernetes-validations: [{ rule: "!self.startsWith('/') && !self.contains('..')", messageExpression: "'spec.pvc.path: must be a relative path; got ' + self + '. Use a value such as backups/shop.'" }], description: "Directory on the volume, as a relative path." }
                nfs:
                  type: object
                  required: [server, path]
                  description: An NFS server.
                  properties:
                    server: { type: string, minLength: 1, maxLength: 253, description: Host name or address. }
                    path: { type: string, minLength: 1, maxLength: 1024, x-kubernetes-validations: [{ rule: "self.startsWith('/')", messageExpression: "'spec.nfs.path: must begin with a slash; got ' + self + '. Use a value such as /exports/mysql.'" }], description: "Exported directory, as an absolute path." }
                pod:
                  type: object
                  description: >-
                    Settings of the Jobs that check the store and delete backups in the store's namespace. Each field
                    defaults to that of the backup Jobs of a cluster that uses the store in this namespace.
                  properties:
                    imagePullSecrets:
                      type: array
                      maxItems: 16
                      description: Secrets in the same namespace that hold registry credentials.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [name]
                        properties:
                          name: { type: string, minLength: 1, maxLength: 253, x-kubernetes-validations: *objectName, description: Name of the Secret. }
                    nodeSelector:
                      type: object
                      maxProperties: 64
                      description: Labels a node must have.
                      additionalProperties: { type: string, maxLength: 63 }
                    tolerations:
                      type: array
                      maxItems: 64
                      description: Taints of nodes that the pods tolerate.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        properties:
                          key: { type: string, maxLength: 317, description: "Key of the taint. If unset, all keys match." }
                          operator: { type: string, enum: [Exists, Equal], description: "Equal or Exists. Exists matches any value." }
                          value: { type: string, maxLength: 63, description: Value of the taint. }
                          effect: { type: string, enum: [NoSchedule, PreferNoSchedule, NoExecute], description: "Effect of the taint. If unset, all effects match." }
                          tolerationSeconds: { type: integer, format: int64, description: How long NoExecute is tolerated. }
                allowedNamespaces:
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: set
                  description: >-
                    Other namespaces whose clusters may use this store, or ["*"] for all. The store's credentials are
                    copied there for the backup Jobs, so anyone who can read Secrets in those namespaces can read the
                    entire store. A pvc store cannot be shared.
                  items: { type: string, minLength: 1, maxLength: 63 }
            status:
              type: object
              description: Observed state of the store. Read-only.
              # Flux and Helm (kstatus) treat an object without a status as healthy.
              default: { observedGeneration: -1 }
              properties:
                phase: { type: string, enum: [Checking, Ready, Unreachable], description: "Whether the store is reachable. The conditions give details." }
                observedGeneration: { type: integer, format: int64, description: "The metadata.generation that this status describes." }
                conditions:
                  type: array
                  maxItems: 16
                  description: Conditions of the store.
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
                location: { type: string, maxLength: 2048, description: "Location of the store, such as s3://shop-mysql/prod." }
                backups: { type: integer, format: int64, description: "Number of complete backups in the store." }
                differentials: { type: integer, format: int32, description: "Number of the backups that are differential." }
                missingBases:
                  type: array
                  maxItems: 5
                  x-kubernetes-list-type: atomic
                  description: Paths of up to five full backups that differential backups need but the store does not contain.
                  items: { type: string, maxLength: 1024 }
                size: { type: string, maxLength: 20, description: "Total size of the stored data, such as 120Gi." }
                checkedAt: { type: string, format: date-time, description: "Time of the last health check." }
