/**
 * The table of a cluster's Services. It determines which Services the controller creates, the names in
 * mysqld's certificate, and the name collisions that admission rejects.
 */
import { MYSQL_PORT } from "../wire/agent";
import { listDeclaredMembers, type DeclaredMember } from "../kinds/members";
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";
import { resourceNames } from "../kinds/names";
import type { FieldPath } from "../kinds/problem";

const SINGLE_STACK = "SingleStack";

type Services = NonNullable<MySQLClusterSpec["services"]>;

/** The configurable fields of a Service, other than its name and endpoints. */
export type ConfigurableServiceFields = Omit<NonNullable<Services["replicas"]>, "maxLag" | "usePrimary">;

export interface ClusterService {
  readonly name: string;
  /** The field that requests this Service, and its value. Absent if every cluster has the Service. */
  readonly askedAt?: { readonly path: FieldPath; readonly got: string };
}

/** An entry of the table, which defines one Service or a set of similar Services. */
export interface ServiceDefinition {
  /** Lists the Services that this entry defines for a cluster. */
  of(clusterName: string, spec: MySQLClusterSpec): readonly ClusterService[];
  /**
   * Whether mysqld's certificate covers the Service's name or the names of its pods. Absent if no client
   * verifies the certificate through this Service.
   */
  readonly certifies?: "itself" | "its pods";
}

const defineStandardService = (
  nameOf: (clusterName: string) => string,
  certifies: ServiceDefinition["certifies"],
): ServiceDefinition => ({
  of: (clusterName) => [{ name: nameOf(clusterName) }],
  certifies,
});

export const hasProxy = ({ proxy }: MySQLClusterSpec): boolean => (proxy?.type ?? "none") !== "none";

export const hasBinlogService = ({ services }: MySQLClusterSpec): boolean =>
  services?.binlog !== undefined && services.binlog.enabled !== false;

/** The reconciler that creates a Service refers to its entry here. */
export const SERVICE_DEFINITIONS = {
  /** The name applications are given. */
  front: defineStandardService(resourceNames.service, "itself"),
  primary: defineStandardService(resourceNames.primaryService, "itself"),
  replicas: defineStandardService(resourceNames.replicasService, "itself"),
  /** A DNS name for each pod. */
  instances: defineStandardService(resourceNames.instancesService, "its pods"),
  pools: {
    of: (clusterName, { readReplicas = [] }) =>
      readReplicas.map(({ name: pool }, i) => ({
        name: resourceNames.poolService(clusterName, pool),
        askedAt: { path: ["spec", "readReplicas", i, "name"], got: pool },
      })),
    certifies: "itself",
  },
  /** If the cluster has a proxy, `front` routes to it. */
  proxy: {
    of: (clusterName, spec) =>
      hasProxy(spec)
        ? [
            {
              name: resourceNames.proxy(clusterName),
              askedAt: { path: ["spec", "proxy", "type"], got: spec.proxy?.type ?? "" },
            },
          ]
        : [],
    certifies: "itself",
  },
  /** One Service per instance, with the instance's name. */
  members: {
    of: (clusterName, spec) =>
      listMembersWithOwnService(clusterName, spec).map(({ name }) => ({
        name,
        askedAt: { path: ["spec", "services", "instances"], got: name },
      })),
    certifies: "itself",
  },
  /** For CDC clients and external replicas. Its pods present mysqld's certificate. */
  binlog: {
    of(clusterName, spec) {
      const name = resourceNames.binlog(clusterName);
      const askedAt = { path: ["spec", "services", "binlog"], got: name };
      return hasBinlogService(spec) ? [{ name, askedAt }] : [];
    },
    certifies: "itself",
  },
  /** Only members use this Service, to reach the source cluster. */
  link: {
    of: (clusterName, { replicaOf }) =>
      replicaOf === undefined
        ? []
        : [
            {
              name: resourceNames.link(clusterName),
              askedAt: { path: ["spec", "replicaOf"], got: resourceNames.link(clusterName) },
            },
          ],
  },
} as const satisfies Readonly<Record<string, ServiceDefinition>>;

const ALL_DEFINITIONS: readonly ServiceDefinition[] = Object.values(SERVICE_DEFINITIONS);

export const listClusterServices = (clusterName: string, spec: MySQLClusterSpec): readonly ClusterService[] =>
  ALL_DEFINITIONS.flatMap((definition) => definition.of(clusterName, spec));

/** Returns the names of the Services that exist only if the spec requests them. */
export const listOptionalServiceNames = (clusterName: string, spec: MySQLClusterSpec): readonly string[] =>
  listClusterServices(clusterName, spec).flatMap(({ name, askedAt }) =>
    askedAt === undefined ? [] : [name],
  );

/** Returns the host names by which clients reach mysqld within the namespace. `*` matches any pod. */
export const listCertificateServiceNames = (clusterName: string, spec: MySQLClusterSpec): readonly string[] =>
  ALL_DEFINITIONS.flatMap(({ certifies, of }) => {
    if (certifies === undefined) return [];
    return of(clusterName, spec).map(({ name }) => (certifies === "its pods" ? `*.${name}` : name));
  });

export const getServiceMysqlPort = (service: { readonly port?: number } | undefined): number =>
  service?.port ?? MYSQL_PORT;

/** Returns the members that hold data, if `spec.services.instances` requests a Service for each. */
export function listMembersWithOwnService(name: string, spec: MySQLClusterSpec): readonly DeclaredMember[] {
  const { instances } = spec.services ?? {};
  if (instances === undefined || instances.enabled === false) return [];
  return listDeclaredMembers({ metadata: { name, namespace: "" }, spec }).filter(
    ({ kind }) => kind !== "witness",
  );
}

/**
 * Returns true if a Service whose endpoints the agents publish may need pod addresses other than
 * status.podIP.
 */
export function needsDualStackAddresses({ services, readReplicas = [] }: MySQLClusterSpec): boolean {
  const all = [services?.primary, services?.replicas, ...readReplicas.map(({ service }) => service)];
  return all.some(
    (one) => one?.ipFamilies !== undefined || (one?.ipFamilyPolicy ?? SINGLE_STACK) !== SINGLE_STACK,
  );
}
