/** Admission accepts the correction of a storage mistake, and its plan says when disruptions happen. */
import { expect, test } from "vitest";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatValidationProblem } from "../../api/kinds/problem";
import { buildShopCluster } from "../../test/samples/webhookCluster";
import { getOperationMessages } from "../../test/samples/webhookOperations";
import { reviewClusterChange } from "./validate";

function review(before: MySQLClusterSpec, after: MySQLClusterSpec, status: MySQLCluster["status"] = {}) {
  const facts = {
    now: new Date("2026-11-21T12:00:00Z"),
    missingObjects: [{ kind: "StorageClass", name: "typo" }],
  };
  return reviewClusterChange(buildShopCluster(after), { ...buildShopCluster(before), status }, facts);
}
const print = (...change: Parameters<typeof review>) =>
  review(...change)
    .map(formatValidationProblem)
    .join("\n");
const errors = (...change: Parameters<typeof review>) =>
  review(...change).filter(({ severity }) => severity === "error");

const data = (storageClass: string, size = "10Gi") => ({ instances: 1, storage: { storageClass, size } });
const override = (storageClass: string, size = "10Gi") => ({
  instances: 1,
  overrides: [{ ordinals: [0], storage: { storageClass, size } }],
});
const extra = (storageClass: string, size = "10Gi") => ({
  instances: 1,
  storage: { extra: [{ name: "logs", mountPath: "/logs", storageClass, size }] },
});
const bound = (has: string) => ({
  volumes: ["data-shop-0-0", "logs-shop-0-0"].map((name) => ({
    name,
    instance: "shop-0",
    has,
    wanted: has,
    storageClass: "slow",
  })),
});
const FIELDS = Object.entries({ data, override, extra });

test.each(FIELDS)(
  "the class and size of the %s volume can be corrected only until it is bound",
  (_, spec) => {
    for (const corrected of [spec("fast", "900Gi"), spec("slow")]) {
      expect(errors(spec("slow", "900Gi"), corrected, { volumes: [] })).toEqual([]);
      expect(errors(spec("slow", "900Gi"), corrected, bound("900Gi"))).toHaveLength(1);
    }
  },
);

test.each(FIELDS)("a failed expansion of the %s volume can be reverted", (_, spec) => {
  expect(errors(spec("slow", "900Gi"), spec("slow"), bound("10Gi"))).toEqual([]);
});

test.each(FIELDS)("a missing class of the %s volume is reported", (_, spec) => {
  expect(print({ instances: 1 }, spec("typo"))).toContain("StorageClass typo does not exist");
});

test.each([1, 2])("restarting only a pool announces no write downtime with %i instances", (instances) => {
  const spec = (disk: string) => ({
    instances,
    readReplicas: [{ name: "reports", instances: 1, pod: { nodeSelector: { disk } } }],
  });
  const plan = print(spec("hdd"), spec("ssd"));
  expect(plan).toContain("restart: shop-reports-0");
  expect(plan).not.toContain("write downtime");
});

test("the plan announces the switchover when the primary moves to a class of its own", () => {
  const after = {
    storage: { storageClass: "fast" },
    overrides: [{ ordinals: [2], storage: { storageClass: "slow" } }],
  };
  expect(print({}, after, { primary: "shop-2" })).toContain("at the switchover");
});

test.each<[string, MySQLClusterSpec]>([
  ["spec.overrides[0].storage", override("fast")],
  ["spec.storage", { ...data("fast"), overrides: [{ ordinals: [2], storage: { storageClass: "slow" } }] }],
])("scaling in to one instance waits for the move that %s requests", (field, spec) => {
  expect(print({ ...spec, instances: 3 }, spec, bound("10Gi"))).toContain(
    `Wait for the move, or set ${field}.storageClass: slow.`,
  );
});

test("a single instance with a class of its own is unaffected by the cluster's class", () => {
  const spec = (storageClass: string) => ({ ...data(storageClass), ...override("slow") });
  expect(errors(spec("standard"), spec("fast"), bound("10Gi"))).toEqual([]);
});

test.each([
  { storage: { extra: [{ name: "own", size: "1Gi", mountPath: "/var/lib/mysql" }] } },
  {
    pod: {
      volumes: [{ name: "own", emptyDir: {} }],
      volumeMounts: [{ name: "own", mountPath: "/var/lib/mysql/" }],
    },
  },
])("warns that a volume at /var/lib/mysql holds no data: %j", (spec) => {
  expect(errors({}, spec)).toEqual([]);
  expect(print({}, spec)).toContain("MySQL stores no data in /var/lib/mysql");
});

test.each([{ primary: "manual" }, { strategy: "onDelete" }] as const)(
  "with %j, the plan says that readOnly needs a manual step",
  (update) => {
    expect(print({ update }, { update, readOnly: true })).toContain(
      "readOnly takes effect only after you switch over",
    );
  },
);

const maintenance = { windows: [{ schedule: "0 3 * * *", duration: "2h" }], restarts: "window" } as const;

test.each<[MySQLClusterSpec, string]>([
  [{ storage: { storageClass: "fast" } }, "window: volume replacements wait for 2026-11-22 03:00 UTC"],
  [{ instances: 1 }, "window: does not apply to the switchover that removes the primary"],
  [{ readOnly: true }, "window: the change of readOnly waits for 2026-11-22 03:00 UTC"],
  [{ update: { agent: "now" } }, "window: does not apply to update.agent: now"],
])("outside the window, the plan of %j says whether it waits", (change, line) => {
  expect(print({ maintenance }, { maintenance, ...change }, { primary: "shop-2" })).toContain(line);
});

test("the plan of an operation says that it does not wait for the window", async () => {
  const operation = { type: "reconfigure", reconfigure: { config: { innodb_page_cleaners: 2 } } } as const;
  const plan = async (at: "now" | "window") =>
    (await getOperationMessages({ ...operation, at }, { spec: { maintenance } })).join("\n");
  expect(await plan("now")).toContain("window: does not apply");
  expect(await plan("window")).not.toContain("window: does not apply");
});
