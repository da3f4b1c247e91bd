/** Checks the examples of docs/accounts.md when they are applied in order. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import { expect, test } from "vitest";
import type { PorpoiseResource, ClusterRef } from "../../../api/kinds/object";
import {
  getAdmissionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "../../samples/webhookResources";
import { userAdmission } from "../../../webhooks/mysqluser/admission";

const page = readFileSync(join(__dirname, "../../../docs/accounts.md"), "utf8");
const blocks = [...page.matchAll(/```yaml\n([^]*?)```/g)].map(([, text = ""]) => text);
const written = blocks.flatMap((text) => loadAll(text) as Partial<PorpoiseResource>[]);
/** A block with only a spec refers to the first example's user, unless it sets the cluster's `passwords`. */
const users = written
  .filter(
    ({ kind, spec }) =>
      kind === "MySQLUser" || (kind === undefined && spec !== undefined && !("passwords" in spec)),
  )
  .map(({ spec = {} }) => buildSampleResource({ kind: "MySQLUser", metadata: { name: "orders-api" }, spec }));

test("applying the account examples in order revokes no privileges", async () => {
  expect(users.length).toBeGreaterThanOrEqual(3);
  for (const [at, next] of users.entries()) {
    const previous = users[at - 1];
    const lines = await getAdmissionMessages(userAdmission, next, {
      ...(previous && { previous }),
      reader: createFakeReader(buildRetailCluster()),
    });
    expect({ spec: next.spec as ClusterRef, lines }).toEqual({ spec: next.spec, lines: [] });
  }
});
