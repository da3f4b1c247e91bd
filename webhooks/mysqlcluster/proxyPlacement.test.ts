import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatAdmissionWarnings } from "../../api/kinds/problem";
import { buildShopCluster, formatErrors } from "../../test/samples/webhookCluster";
import type { AdmissionReader } from "../common/reader";
import { readClusterAdmissionFacts } from "./facts";
import { reviewClusterChange } from "./validate";
import { unavailableReader } from "../../test/samples/webhookResources";

type Proxy = NonNullable<MySQLClusterSpec["proxy"]>;

const SHARED: Proxy = { type: "haproxy" };
const PER_NODE: Proxy = { type: "haproxy", placement: "perNode" };
const LOCAL: Proxy = { ...PER_NODE, service: { internalTrafficPolicy: "Local" } };
const SEPARATED: Proxy = { ...SHARED, pod: { antiAffinity: "required" } };

async function review(before: Proxy | undefined, after: Proxy, minor = "34") {
  const reader: AdmissionReader = { ...unavailableReader, version: async () => ({ major: "1", minor }) };
  const next = buildShopCluster({ proxy: after });
  const previous = before && buildShopCluster({ proxy: before });
  return reviewClusterChange(next, previous, await readClusterAdmissionFacts(next, previous, reader));
}

test.each<{ name: string; before?: Proxy; after: Proxy; minor?: string; error: string }>([
  {
    name: "MySQL Router",
    after: { ...PER_NODE, type: "router" },
    error: "spec.proxy.placement: cannot be used with type router",
  },
  {
    name: "ProxySQL",
    after: { ...PER_NODE, type: "proxysql" },
    error: "spec.proxy.placement: cannot be used with type proxysql",
  },
  { name: "a number of pods", after: { ...PER_NODE, instances: 3 }, error: "spec.proxy.instances: cannot" },
  {
    name: "required anti-affinity",
    after: { ...SEPARATED, ...PER_NODE },
    error: "spec.proxy.pod.antiAffinity: cannot",
  },
  {
    name: "spread constraints",
    after: {
      ...PER_NODE,
      pod: {
        topologySpreadConstraints: [{ maxSkew: 1, topologyKey: "zone", whenUnsatisfiable: "DoNotSchedule" }],
      },
    },
    error: "spec.proxy.pod.topologySpreadConstraints: cannot",
  },
  {
    name: "topology-aware routing",
    after: { ...PER_NODE, service: { annotations: { "service.kubernetes.io/topology-mode": "Auto" } } },
    error: "overrides the routing of placement perNode",
  },
  {
    name: "Kubernetes 1.33 without the policy Local",
    after: PER_NODE,
    minor: "33+",
    error: "internalTrafficPolicy: must be Local for placement perNode, because Kubernetes 1.33 lacks",
  },
  { name: "a change from separated pods", before: SEPARATED, after: PER_NODE, error: "in a separate edit" },
  { name: "a change to separated pods", before: PER_NODE, after: SEPARATED, error: "in a separate edit" },
  {
    name: "a change back that keeps the policy Local",
    before: LOCAL,
    after: { ...LOCAL, placement: "shared" },
    error: "internalTrafficPolicy: would drop the traffic",
  },
])("placement perNode is rejected with $name", async ({ before, after, minor, error }) => {
  expect(formatErrors(await review(before, after, minor))).toEqual([expect.stringContaining(error)]);
});

test.each<{ name: string; before: Proxy; after: Proxy; minor?: string; lines: string[] }>([
  {
    name: "a change to perNode",
    before: SHARED,
    after: PER_NODE,
    lines: [
      "plan: proxy: DaemonSet shop-proxy starts; once it is ready, the Deployment is deleted and its clients reconnect",
    ],
  },
  {
    name: "a change back to shared",
    before: LOCAL,
    after: SHARED,
    lines: [
      "plan: proxy: Deployment shop-proxy starts; once it is ready, the DaemonSet is deleted and its clients reconnect",
    ],
  },
  {
    name: "the policy Local on Kubernetes 1.30",
    before: PER_NODE,
    after: LOCAL,
    minor: "30",
    lines: [
      "plan: proxy: Service shop-proxy switches to Local once every selected node has a ready proxy",
      "advice: with Local, clients on nodes that spec.proxy.pod does not select cannot connect.",
    ],
  },
  {
    name: "another selection of nodes",
    before: PER_NODE,
    after: { ...PER_NODE, pod: { nodeSelector: { pool: "web" } } },
    lines: ["plan: proxy: the proxies on nodes that are no longer selected are deleted immediately"],
  },
  {
    name: "disabling per-node proxies",
    before: LOCAL,
    after: { ...LOCAL, type: "none" },
    lines: [
      "plan: proxy: Service shop routes to the primary immediately; the proxy pods are deleted two minutes later",
    ],
  },
])("the plan describes $name", async ({ before, after, minor, lines }) => {
  const warnings = formatAdmissionWarnings(await review(before, after, minor));
  expect(warnings.filter((line) => !/^plan: (online|service):/.test(line))).toEqual(lines);
});
