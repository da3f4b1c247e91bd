/**
 * Fixtures for the requests that test/process/core/admission.test.ts sends to a real API server. In each case,
 * `expectedMessage` is an exact line of the expected response.
 */
import { API_VERSION } from "../../../api/kinds/names";

export interface ResourceFixture {
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string;
  readonly spec?: object;
  readonly status?: object;
  readonly annotations?: Readonly<Record<string, string>>;
  /** Top-level fields, for kinds without a spec. */
  readonly topLevelFields?: object;
  readonly fieldManager?: string;
}

export interface AdmissionCase {
  readonly expectedMessage: string;
  /** Objects that exist beforehand. A patch or deletion applies to the first. */
  readonly existing?: readonly ResourceFixture[];
  readonly create?: ResourceFixture;
  /** Merged into the first of `existing`. */
  readonly patch?: object;
  readonly remove?: true;
  /** Defaults to a separate namespace for this case. */
  readonly namespace?: string;
}

/**
 * A case that docs/admission.md lists. A row has no request if a generated or unlisted case already tests its
 * message.
 */
export interface AdmissionDocRow extends AdmissionCase {
  readonly description: string;
  /** The value of the `porpoise.dev/allow` annotation that overrides the rule. */
  readonly waiver?: "quorum-loss" | "downgrade" | "shrink" | "later-restore";
  /** The CRD schema rejects the request, instead of a webhook. */
  readonly isSchemaRule?: true;
}

export function buildRejection(create: ResourceFixture, expectedMessage: string): AdmissionCase {
  return { create, expectedMessage };
}

export const hasRequest = ({ create, existing }: AdmissionCase): boolean =>
  (create ?? existing) !== undefined;

export const clusterFixture = (spec: object = {}, more: Partial<ResourceFixture> = {}): ResourceFixture => ({
  kind: "MySQLCluster",
  name: "shop",
  spec,
  ...more,
});
export const extraVolumeFixture = (volume: object): ResourceFixture =>
  clusterFixture({ storage: { extra: [{ name: "logs", size: "20Gi", mountPath: "/logs", ...volume }] } });
export const readPoolFixture = (pool: object): ResourceFixture =>
  clusterFixture({ readReplicas: [{ name: "eu", ...pool }] });
export const NON_EXPANDABLE_STORAGE_CLASS: ResourceFixture = {
  kind: "StorageClass",
  name: "fast",
  topLevelFields: { provisioner: "none", allowVolumeExpansion: false },
};
export const resourceFixture = (kind: string, spec: object = {}, name = "trial"): ResourceFixture => ({
  kind,
  name,
  spec: { cluster: "shop", ...spec },
});
export const readyMember = (name: string, role = "replica") => ({ name, role, ready: true });
export const unreachableMember = (name: string) => ({ name, role: "unknown", ready: false });

/** Three healthy instances, with shop-1 as the primary. */
export const HEALTHY_STATUS = {
  phase: "Ready",
  primary: "shop-1",
  quorum: { voters: 3, needed: 2, alive: 3 },
  members: [readyMember("shop-0"), readyMember("shop-1", "primary"), readyMember("shop-2")],
};
export const ONE_MEMBER_DOWN_STATUS = {
  primary: "shop-1",
  quorum: { voters: 3, needed: 2, alive: 2 },
  members: [unreachableMember("shop-0"), readyMember("shop-1", "primary"), readyMember("shop-2")],
};
export const ONE_VOLUME_DELETED_STATUS = {
  ...HEALTHY_STATUS,
  members: [
    { ...readyMember("shop-0"), volumeDeleted: true },
    readyMember("shop-1", "primary"),
    readyMember("shop-2"),
  ],
};
export const TWO_VOLUMES_DELETED_STATUS = {
  ...HEALTHY_STATUS,
  members: HEALTHY_STATUS.members.map((one) => ({
    ...one,
    ...(one.name !== "shop-2" && { volumeDeleted: true }),
  })),
};
export const TWO_MEMBERS_DOWN_STATUS = {
  primary: "shop-2",
  quorum: { voters: 5, needed: 3, alive: 3 },
  members: [
    unreachableMember("shop-0"),
    unreachableMember("shop-1"),
    readyMember("shop-2", "primary"),
    readyMember("shop-3"),
    readyMember("shop-4"),
  ],
};
export const STATUS_WITH_RECOVERY_WINDOW = {
  ...HEALTHY_STATUS,
  backup: { restorableFrom: "2026-11-13T02:30:00Z", restorableTo: "2026-11-21T20:00:00Z" },
};
export const healthyClusterFixture = (spec: object = {}): ResourceFixture =>
  clusterFixture(spec, { status: HEALTHY_STATUS });

const ROOTS: Readonly<Record<string, string>> = { StorageClass: "/apis/storage.k8s.io/v1/storageclasses" };

/** Returns the API path of the fixture's collection, or of one object if `name` is given. */
export function buildFixtureApiPath({ kind }: ResourceFixture, namespace: string, name?: string): string {
  const group = kind === "Service" ? "/api/v1" : `/apis/${API_VERSION}`;
  const root = ROOTS[kind] ?? `${group}/namespaces/${namespace}/${kind.toLowerCase()}s`;
  return name === undefined ? root : `${root}/${name}`;
}

export function buildFixtureManifest(fixture: ResourceFixture): object {
  const { kind, name, spec, annotations, topLevelFields } = fixture;
  const apiVersion = kind === "StorageClass" ? "storage.k8s.io/v1" : kind === "Service" ? "v1" : API_VERSION;
  return {
    apiVersion,
    kind,
    metadata: { name, ...(annotations && { annotations }) },
    ...topLevelFields,
    ...(spec && { spec }),
  };
}
