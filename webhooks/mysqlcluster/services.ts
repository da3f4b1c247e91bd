/** Rejects Service settings that conflict with each other or that Kubernetes would reject. */
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import { hasProxy, getServiceMysqlPort, type ConfigurableServiceFields } from "../../api/plan/services";
import { rejectReservedMetadata } from "./reservedMetadata";
import type { ClusterAdmissionChange } from "./rule";

/** The X Protocol port, which shares a Service with the classic protocol. */
const X_PORT = 33060;
/** The proxy's additional ports: reads, read/write splitting, PROXY protocol and X Protocol. */
const PROXY_PORTS: readonly number[] = [3307, 3308, 3309, X_PORT];

type ServiceFields = ConfigurableServiceFields & { readonly enabled?: boolean };

interface NamedService extends ServiceFields {
  readonly name: string;
  readonly path: FieldPath;
}

/** Ports must be unique within a Service, and node ports across all Services. */
export function validateServices({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const services = listConfiguredServices(next.spec);
  const before = previous === undefined ? [] : listConfiguredServices(previous.spec);
  return [
    ...services.flatMap(rejectPortConflict),
    ...rejectProxyPortConflict(next.spec),
    ...services.flatMap(rejectNodePortConflict),
    ...services.flatMap(validateTrafficPolicy),
    ...services.flatMap((one) => validateFamilies(one, before)),
    ...services.flatMap((one) => rejectReservedMetadata(one, one.path)),
    ...services.flatMap((one) => validateLoadBalancerClass(one, before)),
  ];
}

export function listConfiguredServices({
  services,
  readReplicas = [],
  proxy,
}: MySQLClusterSpec): NamedService[] {
  const one = (path: FieldPath, name: string, given: ServiceFields | undefined): NamedService[] =>
    given === undefined ? [] : [{ ...given, name, path }];
  return [
    ...one(["spec", "services", "primary"], "services.primary", services?.primary),
    ...one(["spec", "services", "replicas"], "services.replicas", services?.replicas),
    ...one(["spec", "services", "instances"], "services.instances", services?.instances),
    ...one(["spec", "services", "binlog"], "services.binlog", services?.binlog),
    ...readReplicas.flatMap(({ name, service }, i) =>
      one(["spec", "readReplicas", i, "service"], `readReplicas[${name}].service`, service),
    ),
    ...one(["spec", "proxy", "service"], "proxy.service", proxy?.service),
  ];
}

function rejectPortConflict({ name, path, port }: NamedService): ValidationProblem[] {
  const taken = name === "proxy.service" ? PROXY_PORTS : [X_PORT];
  if (port === undefined || !taken.includes(port)) return [];
  return [
    rejectField([...path, "port"], "is already in use on this Service", {
      got: port,
      remedy: "Choose a different value.",
    }),
  ];
}

/** Applications are given the primary's port, so the proxy must be able to listen on it too. */
function rejectProxyPortConflict(spec: MySQLClusterSpec): ValidationProblem[] {
  const got = getServiceMysqlPort(spec.services?.primary);
  if (!hasProxy(spec) || !PROXY_PORTS.includes(got)) return [];
  const path = ["spec", "services", "primary", "port"];
  return [
    rejectField(path, "is already in use on the proxy's Service", {
      got,
      remedy: "Choose a different value.",
    }),
  ];
}

function rejectNodePortConflict(
  { path, nodePort }: NamedService,
  at: number,
  all: readonly NamedService[],
): ValidationProblem[] {
  const first = all.slice(0, at).find((other) => nodePort !== undefined && other.nodePort === nodePort);
  if (first === undefined) return [];
  return [
    rejectField([...path, "nodePort"], `is already used by ${first.name}`, {
      got: nodePort,
      remedy: "Choose a different value.",
    }),
  ];
}

/** Kubernetes rejects externalTrafficPolicy on a ClusterIP Service. */
function validateTrafficPolicy({
  path,
  type = "ClusterIP",
  externalTrafficPolicy,
}: NamedService): ValidationProblem[] {
  if (type !== "ClusterIP" || externalTrafficPolicy === undefined) return [];
  const remedy = "Remove it, or set type.";
  const at = [...path, "externalTrafficPolicy"];
  return [rejectField(at, "requires type NodePort or LoadBalancer", { got: externalTrafficPolicy, remedy })];
}

/** Applies Kubernetes' own rules early, so that the cluster does not stall on them. */
function validateFamilies(
  { name, path, ipFamilyPolicy = "SingleStack", ipFamilies = [] }: NamedService,
  before: readonly NamedService[],
): ValidationProblem[] {
  const at = [...path, "ipFamilies"];
  const got = ipFamilies.join(", ");
  if (ipFamilies.length > 1 && ipFamilyPolicy === "SingleStack")
    return [
      rejectField(at, "two IP families require ipFamilyPolicy PreferDualStack or RequireDualStack", {
        got,
        remedy: "Set ipFamilyPolicy.",
      }),
    ];
  const [first] = ipFamilies;
  const [was] = before.find((other) => other.name === name)?.ipFamilies ?? [];
  if (was === undefined || first === undefined || was === first) return [];
  return [
    rejectField(at, `the primary IP family (${was}) cannot be changed`, {
      got,
      remedy: `List ${was} first.`,
    }),
  ];
}

/** Applies Kubernetes' own rule early, so that the cluster does not stall on it. */
function validateLoadBalancerClass(
  { name, path, type, loadBalancerClass }: NamedService,
  before: readonly NamedService[],
): ValidationProblem[] {
  const was = before.find((other) => other.name === name);
  if (type !== "LoadBalancer" || was?.type !== type || was.loadBalancerClass === loadBalancerClass) return [];
  const remedy = "Set type: ClusterIP first, then switch back with the new class.";
  return [
    rejectField([...path, "loadBalancerClass"], "cannot be changed while the load balancer exists", {
      got: `${was.loadBalancerClass ?? "none"} -> ${loadBalancerClass ?? "none"}`,
      remedy,
    }),
  ];
}
