/** Keeps tenant.yaml and default-deny.yaml in examples/policies in step with the CRDs and the generated NetworkPolicies. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import { expect, test } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import {
  buildBinlogGatewayNetworkPolicy,
  buildInstanceNetworkPolicy,
  buildProxyNetworkPolicy,
} from "../../../capabilities/network/policy/policy";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { buildSampleCluster } from "../../kit/controller/fakes";

const LOCATION = {
  cluster: buildSampleCluster(),
  name: "shop",
  namespace: "retail",
  clusterDomain: "cluster.local",
};

const readObjects = (path) => loadAll(readFileSync(join(CHECKOUT_ROOT, path), "utf8"));
const listExamples = (kind) =>
  readObjects("examples/policies/tenant.yaml").filter((one) => one.kind === kind);
const listPorts = ({ spec }) => spec.ingress.flatMap(({ ports }) => ports.map(({ port }) => port));

test.each(readdirSync(join(CHECKOUT_ROOT, "crds")).filter((file) => file.endsWith(".yaml")))(
  "the tenant's role and quota cover %s",
  (file) => {
    const [{ metadata, spec }] = readObjects(join("crds", file));
    const allowed = listExamples("ClusterRole")[0].rules.flatMap(({ resources }) => resources);
    expect(allowed).toContain(spec.names.plural);
    expect(allowed.includes(`${spec.names.plural}/scale`)).toBe(
      spec.versions[0].subresources?.scale !== undefined,
    );
    expect(Object.keys(listExamples("ResourceQuota")[0].spec.hard)).toContain(`count/${metadata.name}`);
  },
);

test.each([buildInstanceNetworkPolicy, buildProxyNetworkPolicy, buildBinlogGatewayNetworkPolicy])(
  "the tenant's policies cover the pods and ports of %o",
  (build) => {
    const generated = build(LOCATION, {});
    const component = generated.spec.podSelector.matchLabels[LABEL.component];
    const examples = listExamples("NetworkPolicy").filter(({ spec }) =>
      JSON.stringify(spec.podSelector).includes(`"${component}"`),
    );
    expect(examples.flatMap(listPorts)).toEqual(expect.arrayContaining(listPorts(generated)));
  },
);

test("a default-deny namespace allows egress to every port of the members", () => {
  const generated = buildInstanceNetworkPolicy(LOCATION, {});
  const [{ spec }] = readObjects("examples/policies/default-deny.yaml");
  const allowed = spec.egress.find(({ to }) => to !== undefined).ports.map(({ port }) => port);
  expect(allowed.toSorted()).toEqual(listPorts(generated).toSorted());
});
