/**
 * A slice must be created with its owner reference, because adding or changing one later requires permission
 * to delete the slice.
 */
import { beforeEach, expect, test } from "vitest";
import { startPublishTarget } from "../../../test/samples/publishTargets";
import type { PublishEndpointsRequest } from "../../../api/wire/publish";
import type { FakeApiServer } from "../../../test/samples/apiServer";
import type { EndpointPublishTarget } from "./target";
import { ConditionalSliceWriter } from "./conditionalWrite";

const endpoints = [{ instance: "shop-0", pod: "shop-0-0", ip: "10.0.0.1" }];
const request = (term: number): PublishEndpointsRequest => ({
  service: "primary",
  term,
  leader: "shop-0.a",
  endpoints,
});

let api: FakeApiServer;
let target: EndpointPublishTarget;
let writer: ConditionalSliceWriter;

beforeEach(async () => {
  ({ api, target } = await startPublishTarget(5_000));
  writer = new ConditionalSliceWriter(target.slices);
});

const stored = () => api.slices.get("shop-primary")?.metadata["ownerReferences"];

test("creates no slice without an owner, and reports the API server's error", async () => {
  api.clusterErrorStatus = 403;
  const reason = "MySQLCluster shop: the API server returned HTTP 403: mysqlclusters is forbidden";
  expect(await writer.write(request(3))).toEqual({ result: "unreachable", reason });
  expect(api.slices.size).toBe(0);
  api.clusterErrorStatus = undefined;
  expect(await writer.write(request(3))).toEqual({ result: "written" });
  expect(stored()).toMatchObject([{ kind: "MySQLCluster", name: "shop", uid: "uid-1" }]);
});

test("preserves a slice's owner references, even while the MySQLCluster cannot be read", async () => {
  const owners = [
    { apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", name: "shop", uid: "uid-1", controller: true },
  ];
  api.overwriteSlice("shop-primary", 2, "10.0.0.9");
  Object.assign(api.slices.get("shop-primary")?.metadata ?? {}, { ownerReferences: owners });
  api.clusterErrorStatus = 403;
  expect(await writer.write(request(3))).toEqual({ result: "written" });
  expect(stored()).toEqual(owners);
  api.clusterErrorStatus = undefined;
  await writer.refresh("primary");
  expect(await writer.write(request(4))).toEqual({ result: "written" });
  expect(stored()).toEqual(owners);
});

test("restores the missing owner reference of a slice", async () => {
  api.overwriteSlice("shop-primary", 2, "10.0.0.9");
  expect(await writer.write(request(3))).toEqual({ result: "written" });
  expect(stored()).toMatchObject([{ name: "shop", uid: "uid-1" }]);
});
