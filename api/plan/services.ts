/**
 * The table of a cluster's Services. It determines which Services the controller creates, the names in
 * mysqld's certificate, and the name collisions that admission rejects.
 */
import { MYSQL_PORT } from "../wire/agent";
import { membersOf, type SpecMember } from "../kinds/members";
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";
import { names } from "../kinds/names";
import type { Path } from "../kinds/problem";

const SINGLE = "SingleStack";

type Services = NonNullable<MySQLClusterSpec["services"]>;

/** The configurable fields of a Service, other than its name and endpoints. */
export type ServiceFields = Omit<NonNullable<Services["replicas"]>, "maxLag" | "usePrimary">;

export interface NamedService {
  readonly name: string;
  /** The field that requests this Service, and its value. Absent if every cluster has the Service. */
  readonly askedAt?: { readonly path: Path; readonly got: string };
}

/** An entry of the table, which defines one Service or a set of similar Services. */
export interface ServiceLine {
  /** Lists the Services that this entry defines for a cluster. */
  of(c: string, spec: MySQLClusterSpec): readonly NamedService[];
  /**
   * Whether mysqld's certificate covers the Service's name or the names of its pods. Absent if no client
   * verifies the certificate through this Service.
   */
  readonly certifies?: "itself" | "its pods";
}

const always = (nameOf: (c: string) => string, certifies: ServiceLine["certifies"]): ServiceLine => ({
  of: (c) => [{ name: nameOf(c) }],
  certifies,
});

export const hasProxy = ({ proxy }: MySQLClusterSpec): boolean => (proxy?.type ?? "none") !== "none";

/** The reconciler that creates a Service refers to its entry here. */
export const SERVICES = {
  /** The name applications are given. */
  front: always(names.service, "itself"),
  primary: always(names.primaryService, "itself"),
  replicas: always(names.replicasService, "itself"),
  /** A DNS name for each pod. */
  instances: always(names.instancesService, "its pods"),
  pools: {
    of: (c, { readReplicas = [] }) =>
      readReplicas.map(({ name: pool }, i) => ({
        name: names.poolService(c, pool),
        askedAt: { path: ["spec", "readReplicas", i, "name"], got: pool },
      })),
    certifies: "itself",
  },
  /** If the cluster has a proxy, `front` routes to it. */
  proxy: {
    of: (c, spec) =>
      hasProxy(spec)
        ? [
            {
              name: names.proxy(c),
              askedAt: { path: ["spec", "proxy", "type"], got: spec.proxy?.type ?? "" },
            },
          ]
        : [],
    certifies: "itself",
  },
  /** One Service per instance, with the instance's name. */
  members: {
    of: (c, spec) =>
      servedByName(c, spec).map(({ name }) => ({
        name,
        askedAt: { path: ["spec", "services", "instances"], got: name },
      })),
    certifies: "itself",
  },
  /** Only members use this Service, to reach the source cluster. */
  link: {
    of: (c, { replicaOf }) =>
      replicaOf === undefined
        ? []
        : [{ name: names.link(c), askedAt: { path: ["spec", "replicaOf"], got: names.link(c) } }],
  },
} as const satisfies Readonly<Record<string, ServiceLine>>;

const LINES: readonly ServiceLine[] = Object.values(SERVICES);

export const servicesOf = (c: string, spec: MySQLClusterSpec): readonly NamedService[] =>
  LINES.flatMap((line) => line.of(c, spec));

/** Returns the names of the Services that exist only if the spec requests them. */
export const furtherServices = (c: string, spec: MySQLClusterSpec): readonly string[] =>
  servicesOf(c, spec).flatMap(({ name, askedAt }) => (askedAt === undefined ? [] : [name]));

/** Returns the host names by which clients reach mysqld within the namespace. `*` matches any pod. */
export const certifiedNames = (c: string, spec: MySQLClusterSpec): readonly string[] =>
  LINES.flatMap(({ certifies, of }) => {
    if (certifies === undefined) return [];
    return of(c, spec).map(({ name }) => (certifies === "its pods" ? `*.${name}` : name));
  });

export const portOf = (service: { readonly port?: number } | undefined): number =>
  service?.port ?? MYSQL_PORT;

/** Returns the members that hold data, if `spec.services.instances` requests a Service for each. */
export function servedByName(name: string, spec: MySQLClusterSpec): readonly SpecMember[] {
  const { instances } = spec.services ?? {};
  if (instances === undefined || instances.enabled === false) return [];
  return membersOf({ metadata: { name, namespace: "" }, spec }).filter(({ kind }) => kind !== "witness");
}

/**
 * Returns true if a Service whose endpoints the agents publish may need pod addresses other than
 * status.podIP.
 */
export function wantsBothFamilies({ services, readReplicas = [] }: MySQLClusterSpec): boolean {
  const all = [services?.primary, services?.replicas, ...readReplicas.map(({ service }) => service)];
  return all.some((one) => one?.ipFamilies !== undefined || (one?.ipFamilyPolicy ?? SINGLE) !== SINGLE);
}
