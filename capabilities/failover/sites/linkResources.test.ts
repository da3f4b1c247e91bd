/** Tests when the pod of a replication link is replaced. */
import { expect, test } from "vitest";
import { buildSampleCluster, SAMPLE_CONTROLLER_SETTINGS } from "../../../test/kit/controller/fakes";
import { buildReplicationLinkDeployment, buildReplicationLinkSource } from "./linkResources";

function buildTemplate(sourceUid: string, ca: string) {
  const replica = buildSampleCluster();
  const site = {
    name: "east/shop",
    clusterId: "id",
    cluster: buildSampleCluster({}, { namespace: "east", uid: sourceUid }),
    primary: { host: "shop-primary.east.svc", port: 3306 },
    credentials: { "repl-username": "porpoise_link", "repl-password": "password", "ca.crt": ca },
    agentUsernames: [],
  };
  const source = buildReplicationLinkSource(replica, site, undefined);
  return buildReplicationLinkDeployment(replica, source, SAMPLE_CONTROLLER_SETTINGS).spec?.template;
}

test("the link's pod is replaced when its source is re-created", () => {
  expect(buildTemplate("second", "new CA")).not.toEqual(buildTemplate("first", "old CA"));
});

test("the link's pod is kept while its source rotates the CA", () => {
  expect(buildTemplate("first", "old CA, new CA")).toEqual(buildTemplate("first", "old CA"));
});
