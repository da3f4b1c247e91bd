/**
 * Fixtures for the requests that test/process/admission.test.ts sends to a real API server. In each case,
 * `says` is an exact line of the expected response.
 */
import { API_VERSION } from "../../../api/kinds/names";

export interface Thing {
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string;
  readonly spec?: object;
  readonly status?: object;
  readonly annotations?: Readonly<Record<string, string>>;
  /** Top-level fields, for kinds without a spec. */
  readonly rest?: object;
  /** The field manager, if it matters. */
  readonly manager?: string;
}

export interface Case {
  readonly says: string;
  /** Objects that exist beforehand. A patch or deletion applies to the first. */
  readonly there?: readonly Thing[];
  readonly create?: Thing;
  /** Merged into the first of `there`. */
  readonly patch?: object;
  readonly remove?: true;
  /** Defaults to a separate namespace for this case. */
  readonly namespace?: string;
}

export const cluster = (spec: object = {}, more: Partial<Thing> = {}): Thing => ({
  kind: "MySQLCluster",
  name: "shop",
  spec,
  ...more,
});
export const of = (kind: string, spec: object = {}, name = "trial"): Thing => ({
  kind,
  name,
  spec: { cluster: "shop", ...spec },
});
export const alive = (name: string, role = "replica") => ({ name, role, ready: true });
export const dead = (name: string) => ({ name, role: "unknown", ready: false });

/** Three healthy instances, with shop-1 as the primary. */
export const WELL = {
  phase: "Ready",
  primary: "shop-1",
  quorum: { voters: 3, needed: 2, alive: 3 },
  members: [alive("shop-0"), alive("shop-1", "primary"), alive("shop-2")],
};
export const ONE_DEAD = {
  primary: "shop-1",
  quorum: { voters: 3, needed: 2, alive: 2 },
  members: [dead("shop-0"), alive("shop-1", "primary"), alive("shop-2")],
};
export const ONE_DELETED = {
  ...WELL,
  members: [{ ...alive("shop-0"), volumeDeleted: true }, alive("shop-1", "primary"), alive("shop-2")],
};
export const MOST_DELETED = {
  ...WELL,
  members: WELL.members.map((one) => ({ ...one, ...(one.name !== "shop-2" && { volumeDeleted: true }) })),
};
export const TWO_DEAD = {
  primary: "shop-2",
  quorum: { voters: 5, needed: 3, alive: 3 },
  members: [dead("shop-0"), dead("shop-1"), alive("shop-2", "primary"), alive("shop-3"), alive("shop-4")],
};
export const ARCHIVED = {
  ...WELL,
  backup: { restorableFrom: "2026-11-13T02:30:00Z", restorableTo: "2026-11-21T20:00:00Z" },
};
export const well = (spec: object = {}): Thing => cluster(spec, { status: WELL });

const ROOTS: Readonly<Record<string, string>> = { StorageClass: "/apis/storage.k8s.io/v1/storageclasses" };

/** Returns the API path of the fixture's collection, or of one object if `name` is given. */
export function pathOf({ kind }: Thing, namespace: string, name?: string): string {
  const root = ROOTS[kind] ?? `/apis/${API_VERSION}/namespaces/${namespace}/${kind.toLowerCase()}s`;
  return name === undefined ? root : `${root}/${name}`;
}

export function manifestOf({ kind, name, spec, annotations, rest }: Thing): object {
  const apiVersion = kind === "StorageClass" ? "storage.k8s.io/v1" : API_VERSION;
  return {
    apiVersion,
    kind,
    metadata: { name, ...(annotations && { annotations }) },
    ...rest,
    ...(spec && { spec }),
  };
}
