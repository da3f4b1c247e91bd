/** Exports and re-creates records as Velero does, against a real API server, the webhooks and the controller. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { ClusterRecordResource } from "../../../../capabilities/core/records/kind";
import { startOperatorProcesses, type OperatorProcesses } from "../../../kit/apiserver/module";
import { installCrds, startApiServer, type TestApiServer } from "../../../kit/apiserver/start";
import {
  buildFixtureApiPath,
  buildFixtureManifest,
  type ResourceFixture,
} from "../../../samples/admission/fixtures";
import { createApiRequestSender, type SendApiServerRequest } from "../../../samples/apiRequest";

const POLL = { timeout: 60_000, interval: 250 };
const CLUSTER: ResourceFixture = { kind: "MySQLCluster", name: "shop", spec: { instances: 1 } };
const RECORDS = [
  {
    kind: "MySQLOperation",
    name: "stop",
    spec: { cluster: "shop", type: "stop" },
    status: { phase: "Succeeded" },
  },
  {
    kind: "MySQLOperation",
    name: "start",
    spec: { cluster: "shop", type: "start" },
    status: { phase: "Succeeded" },
  },
  {
    kind: "MySQLBackup",
    name: "nightly",
    spec: { cluster: "shop" },
    status: { phase: "Succeeded", path: "5e0c/base/1", store: { name: "main" } },
  },
  {
    kind: "MySQLRestore",
    name: "undo",
    spec: { cluster: "shop", confirm: "shop", backup: "nightly", conclude: "accept" },
    status: { phase: "Accepted" },
  },
] satisfies ResourceFixture[];

let api: TestApiServer;
let porpoise: OperatorProcesses | undefined;
let send: SendApiServerRequest;

const create = (fixture: ResourceFixture, namespace: string) =>
  send({
    method: "POST",
    path: buildFixtureApiPath(fixture, namespace),
    body: buildFixtureManifest(fixture),
  });

async function read(fixture: ResourceFixture, namespace: string): Promise<ClusterRecordResource> {
  const { body } = await send({ method: "GET", path: buildFixtureApiPath(fixture, namespace, fixture.name) });
  return body as ClusterRecordResource;
}

beforeAll(async () => {
  api = await startApiServer();
  send = createApiRequestSender(api.kubeconfig);
  await installCrds(api.kubeconfig);
  for (const name of ["original", "restored"])
    await send({ method: "POST", path: "/api/v1/namespaces", body: { metadata: { name } } });
  // The originals have no annotation yet, as if they had finished under an earlier release.
  for (const record of RECORDS) {
    await create(record, "original");
    const path = `${buildFixtureApiPath(record, "original", record.name)}/status`;
    await send({ method: "PATCH", path, body: { status: record.status } });
  }
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true, startsController: true });
  await create(CLUSTER, "restored");
});

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

test("a new restore with a conclusion is rejected", async () => {
  expect((await create(RECORDS[3], "restored")).denialReasons.join()).toContain("spec.conclude");
});

test.each(RECORDS)(
  "the finished $kind $name is admitted in a new namespace and does not run",
  async (record) => {
    const readAnnotations = async () => (await read(record, "original")).metadata.annotations;
    await expect.poll(readAnnotations, POLL).toHaveProperty([ANNOTATION.record]);
    const { denialReasons, warnings } = await create(
      { ...record, annotations: await readAnnotations() },
      "restored",
    );
    expect(denialReasons).toEqual([]);
    expect(warnings.join()).toContain("will not run again");
    await expect
      .poll(async () => (await read(record, "restored")).status?.phase, POLL)
      .toBe(record.status.phase);
    expect((await read(CLUSTER, "restored")).spec).not.toMatchObject({ stopped: true });
  },
);
