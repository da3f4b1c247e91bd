/** Tests when the pod of a replication link is replaced. */
import { expect, test } from "vitest";
import { buildSampleCluster, SAMPLE_CONTROLLER_SETTINGS } from "../../../test/kit/controller/fakes";
import { buildReplicationLinkDeployment, buildReplicationLinkSource } from "./linkResources";

function buildTemplate(sourceUid: string, ca: string, spec = {}) {
  const replica = buildSampleCluster(spec);
  const site = {
    name: "east/shop",
    clusterId: "id",
    cluster: buildSampleCluster({}, { namespace: "east", uid: sourceUid }),
    primary: { host: "shop-primary.east.svc", port: 3306 },
    credentials: { "repl-username": "porpoise_link", "repl-password": "password", "ca.crt": ca },
    agentUsernames: [],
  };
  const source = buildReplicationLinkSource(
    { cluster: replica, clusterId: "own", formerClusterIds: [] },
    site,
    undefined,
  );
  return buildReplicationLinkDeployment(replica, source, SAMPLE_CONTROLLER_SETTINGS).spec?.template;
}

test("the link's pod is replaced when its source is re-created", () => {
  expect(buildTemplate("second", "new CA")).not.toEqual(buildTemplate("first", "old CA"));
});

test("the link's pod is kept while its source rotates the CA", () => {
  expect(buildTemplate("first", "old CA, new CA")).toEqual(buildTemplate("first", "old CA"));
});

test("the link announces its cluster and running series only to a source in another Kubernetes cluster", () => {
  const cluster = { ...buildSampleCluster({ version: "9.7" }), status: { version: "8.4.2" } };
  const context = { cluster, clusterId: "new", formerClusterIds: ["old"] };
  const site = {
    name: "east",
    clusterId: "id",
    primary: { host: "db.east.example.com", port: 3306 },
    credentials: { "repl-username": "", "repl-password": "", "ca.crt": "" },
    agentUsernames: [],
  };
  expect(buildReplicationLinkSource(context, site, undefined).config).toMatchObject({
    announcement: { name: "retail/shop", clusterIds: ["old", "new"], series: "8.4" },
  });
  const local = buildReplicationLinkSource(context, { ...site, cluster: buildSampleCluster() }, undefined);
  expect(local.config).not.toHaveProperty("announcement");
});

test("the link is told whether its cluster is encrypted", () => {
  const encryption = { keyring: { secretName: "key" } };
  expect(JSON.stringify(buildTemplate("first", "CA", { encryption }))).toContain("isEncrypted");
  expect(JSON.stringify(buildTemplate("first", "CA"))).not.toContain("isEncrypted");
});
