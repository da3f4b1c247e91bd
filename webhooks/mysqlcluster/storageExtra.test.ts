import { describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { describeClusterChange } from "./plan";
import { runRule } from "../../test/samples/webhookCluster";
import { validateExtraStorage } from "./storageExtra";

type Extra = NonNullable<NonNullable<MySQLClusterSpec["storage"]>["extra"]>[number];

const LOGS: Extra = { name: "logs", size: "20Gi", mountPath: "/logs" };
const withExtra = (extra: readonly Extra[]) => ({ storage: { extra: [...extra] } });
const validate = (next: MySQLClusterSpec, previous?: MySQLClusterSpec): string[] =>
  runRule(validateExtraStorage, next, previous);

describe("rejects an extra volume with", () => {
  test.each<[string, Partial<Extra>, string]>([
    [
      "a reserved name",
      { name: "data" },
      "spec.storage.extra[0].name: is reserved; got data. Choose a different value.",
    ],
    [
      "a reserved mount path",
      { mountPath: "/data/logs" },
      "spec.storage.extra[0].mountPath: is reserved; got /data/logs. Choose a different value.",
    ],
    [
      "a mount path that is already in use",
      { mountPath: "/own" },
      "spec.storage.extra[0].mountPath: is used by another mount; got /own. Choose a different value.",
    ],
    [
      "the name of a pod volume",
      { name: "own" },
      "spec.storage.extra[0].name: is already used in pod.volumes; got own. Choose a different value.",
    ],
    [
      "a smaller size",
      { size: "10Gi" },
      "spec.storage.extra[0].size: cannot shrink; got 20Gi -> 10Gi. Revert the change, or add a volume with a different name.",
    ],
    [
      "another class",
      { storageClass: "fast" },
      "spec.storage.extra[0].storageClass: cannot be changed; got default -> fast. Revert the change, or add a volume with a different name.",
    ],
  ])("%s", (_, changed, expected) => {
    const own = { volumes: [{ name: "own" }], volumeMounts: [{ name: "own", mountPath: "/own" }] };
    const previous = { storage: { extra: [LOGS] } };
    expect(validate({ pod: own, storage: { extra: [{ ...LOGS, ...changed }] } }, previous)).toEqual([
      expected,
    ]);
  });
});

describe("plan for extra volumes", () => {
  const planned = (before: readonly Extra[], after: readonly Extra[]): string[] =>
    runRule(describeClusterChange, withExtra(after), withExtra(before));

  test("lists a new volume and the restarts that mount it", () => {
    expect(planned([], [LOGS])).toEqual([
      "plan: add: volume logs of 20Gi for each instance",
      expect.stringMatching(/^plan: restart: shop-2, shop-1, .*\(storage\.extra\)$/),
      expect.stringMatching(/^plan: write downtime: /),
    ]);
  });

  test("expands a volume online", () => {
    expect(planned([LOGS], [{ ...LOGS, size: "40Gi" }])).toEqual([
      "plan: expand: volume logs of shop-0, shop-1, shop-2 20Gi -> 40Gi, online",
      "plan: irreversible: an expanded volume cannot shrink in place",
    ]);
  });

  test("warns that a removed volume is kept", () => {
    expect(planned([LOGS], [])[0]).toBe(
      "advice: volume logs is unmounted, but its PVCs are kept. To remove them: kubectl delete pvc -n retail logs-<instance>-0",
    );
  });
});
