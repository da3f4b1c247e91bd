import { beforeEach, expect, test } from "vitest";
import { version } from "../../../package.json";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

const AGENT = "/api/v1/namespaces/retail/pods/shop-0-0:8080/proxy/status";

let cli: CliTestHarness;
beforeEach(() => {
  cli = new CliTestHarness();
  const { api } = cli;
  api.put({ ...buildSampleCluster({ instances: 2 }), status: { version: "9.7.4" } } as never);
  api.responsesByPath.set("/version", { gitVersion: "v1.34.2" });
  api.responsesByPath.set(AGENT, { agentVersion: "0.2.0" });
  const deployment = { namespace: "pepr-system", name: "pepr-porpoise-watcher" };
  const spec = { template: { spec: { containers: [{ image: "porpoise:0.1.0" }] } } };
  api.put({ apiVersion: "apps/v1", kind: "Deployment", metadata: deployment, spec } as never);
  const pod = { namespace: "retail", name: "shop-1-0" };
  const initContainers = [{ image: "porpoise:0.1.0" }];
  api.put({ apiVersion: "v1", kind: "Pod", metadata: pod, spec: { initContainers } } as never);
});

test("version lists each component with its version", async () => {
  expect((await cli.runCommand("version")).out).toBe(`kubectl porpoise    ${version}
Kubernetes          v1.34.2
controller          porpoise:0.1.0
retail/shop
  MySQL             9.7.4
  agent of shop-0   0.2.0
  agent of shop-1   porpoise:0.1.0
`);
});

test("version shows unreadable components as unknown, with the reason", async () => {
  cli.api.isAllowed = (_, resource) => resource.startsWith("porpoise.dev/");
  cli.api.responsesByPath.clear();
  const { out, code } = await cli.runCommand("version", "shop");
  expect(out).toMatch(/controller +unknown: cannot get Deployment: .* is forbidden/);
  expect(out).toMatch(/MySQL +9.7.4/);
  expect(out).toMatch(/agent of shop-0 +unknown: .* is forbidden/);
  expect(code).toBe(0);
});

test("version --client does not contact the API server", async () => {
  expect((await cli.runCommand("version", "--client")).out).toBe(`kubectl porpoise   ${version}\n`);
  expect([cli.globalFlags, cli.api.requests]).toEqual([undefined, []]);
});

test("version -o json keeps the keys of earlier releases", async () => {
  cli.api.responsesByPath.delete("/version");
  const { versions, clusters } = JSON.parse((await cli.runCommand("version", "-o", "json")).out);
  expect(versions[1]).toEqual({
    component: "Kubernetes",
    unknownReason: expect.stringContaining("cannot read /version"),
  });
  expect(clusters[0].versions[0]).toEqual({ component: "MySQL", version: "9.7.4" });
});
