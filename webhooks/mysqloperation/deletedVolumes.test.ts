import { expect, test } from "vitest";
import type { MySQLClusterStatus } from "../../api/kinds/mysqlcluster";
import type { MySQLOperationSpec } from "../../api/kinds/mysqloperation";
import {
  getAdmissionMessages,
  buildSampleResource,
  buildRetailCluster,
  createFakeReader,
} from "../../test/samples/webhookResources";
import { operationAdmission } from "./admission";

type Member = NonNullable<MySQLClusterStatus["members"]>[number];

const member = (name: string, role: Member["role"], volumeDeleted = false): Member => ({
  name,
  role,
  ready: true,
  ...(volumeDeleted && { volumeDeleted }),
});

const TWO = [
  member("shop-0", "replica", true),
  member("shop-1", "primary", true),
  member("shop-2", "replica"),
];
const ONLY = [member("shop-0", "primary", true)];
const REMEDY = "Wait until StorageHealthy is True.";

interface Row {
  readonly name: string;
  readonly spec: Omit<MySQLOperationSpec, "cluster">;
  readonly members: readonly Member[];
  readonly expected: readonly string[];
}

const rows: readonly Row[] = [
  {
    name: "rejects a stop that would lose deleted volumes",
    spec: { type: "stop" },
    members: TWO,
    expected: [
      `spec.type: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0, data-shop-1-0; got stop. ${REMEDY}`,
    ],
  },
  {
    name: "rejects a restart that would lose the only volume",
    spec: { type: "restart" },
    members: ONLY,
    expected: [
      `spec.type: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0; got restart. ${REMEDY}`,
    ],
  },
  {
    name: "accepts a restart of three instances, which replaces deleted volumes",
    spec: { type: "restart" },
    members: TWO,
    expected: [],
  },
  {
    name: "rejects a rebuild of the only instance whose volume is not deleted",
    spec: { type: "rebuild", rebuild: { instances: ["shop-2"] } },
    members: TWO,
    expected: [`spec.rebuild.instances: has the only volume that is not deleted; got shop-2. ${REMEDY}`],
  },
];

test.each(rows)("$name", async ({ spec, members, expected }) => {
  const primary = members.find(({ role }) => role === "primary")?.name;
  const reader = createFakeReader(
    buildRetailCluster({ instances: members.length }, { primary, members: [...members] }),
  );
  const next = buildSampleResource({
    kind: "MySQLOperation",
    metadata: { name: "act" },
    spec: { cluster: "shop", ...spec },
  });
  const messages = await getAdmissionMessages(operationAdmission, next, { reader });
  expect(messages.filter((line) => line.startsWith("spec."))).toEqual(expected);
});
