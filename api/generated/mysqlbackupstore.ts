// Generated from crds/mysqlbackupstore.yaml by `npm run generate`. Do not edit.

/** Forward proxy for all HTTPS requests to an s3, gcs or azure store and to its token service. */
export interface MySQLBackupStoreSpecHttpsProxy {
  /** URL of the proxy without a login or path, such as http://proxy.example.com:3128. */
  readonly url: string;
  /** Name of a Secret with the username and password for the proxy's Basic authentication. */
  readonly secretName?: string;
  /** Name of a Secret whose ca.crt is also trusted, for a proxy that inspects TLS or has an https URL. */
  readonly caSecretName?: string;
}

/** Amazon S3 or S3-compatible object storage. */
export interface MySQLBackupStoreSpecS3 {
  /** Name of the bucket. */
  readonly bucket: string;
  /** Prefix for all object names. */
  readonly prefix?: string;
  /** Region of the bucket. */
  readonly region?: string;
  /** Endpoint URL of an S3-compatible service. Defaults to Amazon S3. */
  readonly endpoint?: string;
  /** If true, requests use path-style addressing, which most S3-compatible services require. Default: false. */
  readonly pathStyle?: boolean;
  /** Name of a Secret whose ca.crt verifies the endpoint's certificate. */
  readonly caSecretName?: string;
  /** Storage class of new objects, such as STANDARD_IA. It must allow immediate reads. Defaults to the service's default class. */
  readonly storageClass?: string;
  /** ID, ARN or alias of the KMS key that encrypts new objects (SSE-KMS). Defaults to the bucket's encryption. */
  readonly kmsKeyId?: string;
}

/** Google Cloud Storage. */
export interface MySQLBackupStoreSpecGcs {
  /** Name of the bucket. */
  readonly bucket: string;
  /** Prefix for all object names. */
  readonly prefix?: string;
  /** Full resource name of the Cloud KMS key that encrypts new objects. Defaults to the bucket's encryption. */
  readonly kmsKeyName?: string;
}

/** Azure Blob Storage. */
export interface MySQLBackupStoreSpecAzure {
  /** Name of the container. */
  readonly container: string;
  /** Prefix for all object names. */
  readonly prefix?: string;
  /** URL of the storage account, such as https://shop.blob.core.windows.net. */
  readonly endpoint?: string;
  /** Encryption scope of new blobs, which selects their key. Defaults to the container's scope. */
  readonly encryptionScope?: string;
}

/** A PersistentVolumeClaim in the same namespace. With ReadWriteOnce, the binary log archiver and the backup and restore Jobs all run on one node. A ReadWriteOncePod claim cannot hold the archive. */
export interface MySQLBackupStoreSpecPvc {
  /** Name of the PersistentVolumeClaim. */
  readonly claimName: string;
  /** Directory on the volume, as a relative path. */
  readonly path?: string;
}

/** An NFS server. */
export interface MySQLBackupStoreSpecNfs {
  /** Host name or address. */
  readonly server: string;
  /** Exported directory, as an absolute path. */
  readonly path: string;
}

export interface MySQLBackupStoreSpecPodImagePullSecretsItem {
  /** Name of the Secret. */
  readonly name: string;
}

export interface MySQLBackupStoreSpecPodTolerationsItem {
  /** Key of the taint. If unset, all keys match. */
  readonly key?: string;
  /** Equal or Exists. Exists matches any value. */
  readonly operator?: "Exists" | "Equal";
  /** Value of the taint. */
  readonly value?: string;
  /** Effect of the taint. If unset, all effects match. */
  readonly effect?: "NoSchedule" | "PreferNoSchedule" | "NoExecute";
  /** How long NoExecute is tolerated. */
  readonly tolerationSeconds?: number;
}

/** Settings of the Jobs that check the store and delete backups in the store's namespace. Each field defaults to that of the backup Jobs of a cluster that uses the store in this namespace. */
export interface MySQLBackupStoreSpecPod {
  /** Secrets in the same namespace that hold registry credentials. */
  readonly imagePullSecrets?: readonly MySQLBackupStoreSpecPodImagePullSecretsItem[];
  /** Labels a node must have. */
  readonly nodeSelector?: Readonly<Record<string, string>>;
  /** Taints of nodes that the pods tolerate. */
  readonly tolerations?: readonly MySQLBackupStoreSpecPodTolerationsItem[];
}

/** Location of the store and the namespaces that may use it. Set exactly one of s3, gcs, azure, pvc and nfs. */
export interface MySQLBackupStoreSpec {
  /** Name of the Secret with the credentials. If unset, the workload identity of serviceAccountName is used. */
  readonly secretName?: string;
  /** ServiceAccount for the pods that access the store, for workload identity. It must exist in each cluster's namespace. Defaults to a ServiceAccount without permissions. */
  readonly serviceAccountName?: string;
  /** Forward proxy for all HTTPS requests to an s3, gcs or azure store and to its token service. */
  readonly httpsProxy?: MySQLBackupStoreSpecHttpsProxy;
  /** Amazon S3 or S3-compatible object storage. */
  readonly s3?: MySQLBackupStoreSpecS3;
  /** Google Cloud Storage. */
  readonly gcs?: MySQLBackupStoreSpecGcs;
  /** Azure Blob Storage. */
  readonly azure?: MySQLBackupStoreSpecAzure;
  /** A PersistentVolumeClaim in the same namespace. With ReadWriteOnce, the binary log archiver and the backup and restore Jobs all run on one node. A ReadWriteOncePod claim cannot hold the archive. */
  readonly pvc?: MySQLBackupStoreSpecPvc;
  /** An NFS server. */
  readonly nfs?: MySQLBackupStoreSpecNfs;
  /** Settings of the Jobs that check the store and delete backups in the store's namespace. Each field defaults to that of the backup Jobs of a cluster that uses the store in this namespace. */
  readonly pod?: MySQLBackupStoreSpecPod;
  /** Other namespaces whose clusters may use this store, or ["*"] for all. The store's credentials are copied there for the backup Jobs, so anyone who can read Secrets in those namespaces can read the entire store. A pvc store cannot be shared. */
  readonly allowedNamespaces?: readonly string[];
}

export interface MySQLBackupStoreStatusConditionsItem {
  /** Condition type: Ready. */
  readonly type: string;
  /** Status of the condition: True, False or Unknown. */
  readonly status: "True" | "False" | "Unknown";
  /** Machine-readable reason for the condition's status. */
  readonly reason: string;
  /** Human-readable explanation of the condition's status. */
  readonly message: string;
  /** Time at which the condition's status last changed. */
  readonly lastTransitionTime: string;
  /** The metadata.generation that this condition describes. */
  readonly observedGeneration?: number;
}

/** Observed state of the store. Read-only. */
export interface MySQLBackupStoreStatus {
  /** Whether the store is reachable. The conditions give details. */
  readonly phase?: "Checking" | "Ready" | "Unreachable";
  /** The metadata.generation that this status describes. */
  readonly observedGeneration?: number;
  /** Conditions of the store. */
  readonly conditions?: readonly MySQLBackupStoreStatusConditionsItem[];
  /** Location of the store, such as s3://shop-mysql/prod. */
  readonly location?: string;
  /** Number of complete backups in the store. */
  readonly backups?: number;
  /** Number of the backups that are differential. */
  readonly differentials?: number;
  /** Paths of up to five full backups that differential backups need but the store does not contain. */
  readonly missingBases?: readonly string[];
  /** Total size of the stored data, such as 120Gi. */
  readonly size?: string;
  /** Time of the last health check. */
  readonly checkedAt?: string;
}

/** MySQLBackupStoreSpec with the schema's defaults filled in. */
export interface DefaultedMySQLBackupStoreSpec extends MySQLBackupStoreSpec {}

/** The defaults of the schema, as the API server fills them in. */
export const MySQLBackupStoreDefaults = {} as const;
