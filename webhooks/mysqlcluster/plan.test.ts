import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { MySQLClusterSpec, MySQLClusterStatus } from "../../api/kinds/mysqlcluster";
import { SWITCHOVER_DOWNTIME_MS } from "../../api/plan/plan";
import { formatAdmissionWarnings } from "../../api/kinds/problem";
import { describeClusterChange } from "./plan";
import { buildShopCluster } from "../../test/samples/webhookCluster";
import { reviewClusterChange } from "./validate";

const DOWNTIME = "plan: write downtime: about 0.1 s at the switchover, longer under load or through a proxy";
const listWarnings = (...change: Parameters<typeof reviewClusterChange>): string[] =>
  formatAdmissionWarnings(reviewClusterChange(...change));

describe("change plan", () => {
  const status = { primary: "shop-1" };
  const changed = (before: MySQLClusterSpec, after: MySQLClusterSpec): string[] =>
    listWarnings(buildShopCluster(after, { status }), buildShopCluster(before, { status }));

  test.each<[string, MySQLClusterSpec, MySQLClusterSpec, string[]]>([
    ["an unchanged spec", { instances: 3 }, {}, ["plan: nothing changes in cluster shop"]],
    [
      "equivalent quantities as no change",
      { resources: { requests: { memory: "1Gi" }, limits: { cpu: 4 } }, storage: { size: "10Gi" } },
      {
        resources: { requests: { cpu: "0.5", memory: "1024Mi" }, limits: { cpu: "4000m" } },
        storage: { size: "10240Mi" },
      },
      ["plan: nothing changes in cluster shop"],
    ],
    [
      "an online option",
      { config: { max_connections: 500 } },
      { config: { max_connections: 800 } },
      ["plan: online: config.max_connections 500 -> 800 on 3 instances"],
    ],
    [
      "a new option",
      {},
      { config: { slow_query_log: true } },
      ["plan: online: config.slow_query_log default -> true on 3 instances"],
    ],
    [
      "a static option",
      {},
      { config: { innodb_page_cleaners: 2 } },
      ["plan: restart: shop-2, shop-0, switchover, shop-1 (config.innodb_page_cleaners)", DOWNTIME],
    ],
    [
      "parallel restarts in a read pool, which leave one replica serving",
      { readReplicas: [{ name: "bi", instances: 3, maxUnavailable: 3 }] },
      { readReplicas: [{ name: "bi", instances: 3, maxUnavailable: 3, pod: { labels: { team: "bi" } } }] },
      [
        "plan: restart: shop-bi-2, shop-bi-1, shop-bi-0 (readReplicas[bi].pod.labels.team)",
        "plan: parallel: up to 2 of the 3 replicas in pool bi restart at once",
      ],
    ],
    [
      "a removed option",
      { config: { max_connections: 5 } },
      {},
      ["plan: online: config.max_connections 5 -> default on 3 instances"],
    ],
    [
      "a removed option that has no Porpoise default",
      { config: { wait_timeout: 60 } },
      {},
      ["plan: online: config.wait_timeout 60 -> default on 3 instances"],
    ],
    [
      "a collation without its implied character set",
      {},
      { config: { collation_server: "latin1_bin" } },
      ["plan: online: config.collation_server default -> latin1_bin on 3 instances"],
    ],
    [
      "more memory",
      {},
      { resources: { requests: { memory: "2Gi" } } },
      ["plan: restart: shop-2, shop-0, switchover, shop-1 (resources.requests.memory)", DOWNTIME],
    ],
    [
      "a new heartbeat interval",
      {},
      { failover: { heartbeat: "200ms" } },
      ["plan: online: failover.heartbeat 150ms -> 200ms on 3 instances"],
    ],
    [
      "a new replication lag limit",
      {},
      { services: { replicas: { maxLag: "5s" } } },
      ["plan: online: services.replicas.maxLag 10s -> 5s"],
    ],
    ["more instances", {}, { instances: 5 }, ["plan: add: shop-3, shop-4; voters 3 -> 5"]],
    [
      "fewer instances",
      {},
      { instances: 1 },
      [
        "plan: remove: shop-1, shop-2; their volumes are kept; voters 3 -> 1",
        "plan: switchover: the primary is being removed, so another instance is promoted first",
        DOWNTIME,
      ],
    ],
    [
      "removing an instance and its volume",
      { storage: { scaleIn: "delete" } },
      { instances: 2, storage: { scaleIn: "delete" } },
      [
        "advice: 2 instances without a witness cannot fail over automatically. Add witness: {}.",
        "plan: remove: shop-2 and its volume; voters 3 -> 2",
        "plan: irreversible: data-shop-2-0 is deleted with all its data",
      ],
    ],
    [
      "replacing the third instance with a witness",
      {},
      { instances: 2, witness: {} },
      ["plan: add: shop-witness (votes, holds no data)", "plan: remove: shop-2; its volume is kept"],
    ],
    [
      "adding, removing, scaling and delaying pools",
      { readReplicas: [{ name: "old" }, { name: "reports" }, { name: "hourago", delay: "1h" }] },
      {
        readReplicas: [{ name: "reports", instances: 2 }, { name: "hourago", delay: "2h" }, { name: "new" }],
      },
      [
        "plan: online: readReplicas[hourago].delay 1h -> 2h",
        "plan: add: shop-reports-1 (non-voting read replica)",
        "plan: add: shop-new-0 (non-voting read replica)",
        "plan: service: shop-new is created",
        "plan: remove: shop-old-0; its volume is kept",
        "plan: service: shop-old is removed",
      ],
    ],
    [
      "a memory change in a pool",
      { readReplicas: [{ name: "reports" }] },
      { readReplicas: [{ name: "reports", resources: { requests: { memory: "2Gi" } } }] },
      ["plan: restart: shop-reports-0 (readReplicas[reports].resources.requests.memory)"],
    ],
    [
      "a memory change that skips the witness and a pool with its own resources",
      {
        instances: 2,
        witness: {},
        readReplicas: [{ name: "reports", resources: { requests: { memory: "4Gi" } } }],
      },
      {
        instances: 2,
        witness: {},
        resources: { requests: { memory: "2Gi" } },
        readReplicas: [{ name: "reports", resources: { requests: { memory: "4Gi" } } }],
      },
      ["plan: restart: shop-0, switchover, shop-1 (resources.requests.memory)", DOWNTIME],
    ],
    [
      "a static option that restarts pools but not the witness",
      { instances: 2, witness: {}, readReplicas: [{ name: "reports" }] },
      { instances: 2, witness: {}, readReplicas: [{ name: "reports" }], config: { innodb_page_cleaners: 2 } },
      ["plan: restart: shop-reports-0, shop-0, switchover, shop-1 (config.innodb_page_cleaners)", DOWNTIME],
    ],
    [
      "a change to the witness's pod",
      { instances: 2, witness: {} },
      { instances: 2, witness: { pod: { nodeSelector: { zone: "c" } } } },
      ["plan: restart: shop-witness (witness.pod.nodeSelector.zone)"],
    ],
    [
      "a change to the witness's resources",
      { instances: 2, witness: {} },
      { instances: 2, witness: { resources: { requests: { cpu: "500m" } } } },
      ["plan: restart: shop-witness (witness.resources.requests.cpu)"],
    ],
    [
      "a manual restart",
      { update: { strategy: "onDelete" } },
      { update: { strategy: "onDelete" }, image: "x" },
      ["plan: manual restart: shop-2, shop-0, switchover, shop-1 (image)", DOWNTIME],
    ],
    [
      "the effect of a restart on backups",
      { backup: { stores: [{ name: "main", s3: { bucket: "shop" } }] } },
      { backup: { stores: [{ name: "main", s3: { bucket: "shop" } }] }, image: "x" },
      [
        "plan: restart: shop-2, shop-0, switchover, shop-1 (image)",
        "plan: backups: restarts wait up to 30 minutes for a running backup; an interrupted backup is retried",
        DOWNTIME,
      ],
    ],
    [
      "a canary, a settle time and a manual switchover",
      { update: { canary: 1, settle: "5m", primary: "manual" } },
      { update: { canary: 1, settle: "5m", primary: "manual" }, image: "x" },
      [
        "plan: restart: shop-2, shop-0, switchover, shop-1 (image)",
        "plan: canary: 1 instance; the others restart when you set update.canary: 0",
        "plan: settle: each instance must be ready for 5m before the next one restarts",
        "plan: manual switchover: the primary restarts only after you switch over",
        DOWNTIME,
      ],
    ],
    [
      "an upgrade as irreversible",
      { version: "9.7.3", image: "corp/mysql:9.7.3" },
      { version: "9.7.4" },
      [
        "plan: restart: shop-2, shop-0, switchover, shop-1 (image)",
        "plan: irreversible: version 9.7.3 -> 9.7.4; rolling back requires restoring a backup of 9.7.3",
        DOWNTIME,
      ],
    ],
    [
      "naming the default patch release as no change",
      { version: "9.7" },
      { version: "9.7.4" },
      ["plan: nothing changes in cluster shop"],
    ],
    [
      "an immediate agent update",
      {},
      { update: { agent: "now" } },
      [
        "plan: online: update.agent lazy -> now",
        "plan: agent update: older agents are replaced one at a time without restarting MySQL; one switchover",
        DOWNTIME,
      ],
    ],
    [
      "an agent update on a single instance",
      { instances: 1 },
      { instances: 1, update: { agent: "now" } },
      [
        "plan: online: update.agent lazy -> now",
        "plan: agent update: older agents are replaced one at a time without restarting MySQL",
      ],
    ],
    [
      "no agent update for pods that restart anyway",
      {},
      { image: "x", update: { agent: "now" } },
      [
        "plan: online: update.agent lazy -> now",
        "plan: restart: shop-2, shop-0, switchover, shop-1 (image)",
        DOWNTIME,
      ],
    ],
    [
      "a toleration",
      {},
      { pod: { tolerations: [{ key: "db" }] } },
      ["plan: restart: shop-2, shop-0, switchover, shop-1 (pod.tolerations)", DOWNTIME],
    ],
  ])("describes %s", (_, before, after, lines) => expect(changed(before, after)).toEqual(lines));

  test("reports write downtime when a single instance restarts", () => {
    const next = buildShopCluster({ instances: 1, image: "x" });
    expect(listWarnings(next, buildShopCluster({ instances: 1 }, { status: { primary: "shop-0" } }))).toEqual(
      ["plan: restart: shop-0 (image)", "plan: write downtime: until the only instance has restarted"],
    );
  });

  test("restarts the primary last even if it cannot be predicted", () => {
    expect(listWarnings(buildShopCluster({ image: "x" }), buildShopCluster())).toEqual([
      "plan: restart: shop-2, shop-1, shop-0, with the primary moved to last, after a switchover (image)",
      DOWNTIME,
    ]);
    expect(changed({ instances: 4 }, { instances: 4, image: "x" })).toContain(
      "plan: restart: shop-3, shop-2, shop-0, switchover, shop-1 (image)",
    );
    const leaves = { status: { primary: "shop-3" } };
    expect(
      listWarnings(buildShopCluster({ image: "x" }, leaves), buildShopCluster({ instances: 4 }, leaves)),
    ).toEqual([
      "plan: remove: shop-3; its volume is kept; voters 4 -> 3",
      "plan: switchover: the primary is being removed, so another instance is promoted first",
      "plan: restart: shop-2, shop-1, shop-0, with the primary moved to last, after a switchover (image)",
      DOWNTIME,
    ]);
  });

  test("reports write downtime for two voters without a witness", () => {
    expect(changed({ instances: 2 }, { instances: 2, image: "x" })).toEqual([
      "advice: 2 instances without a witness cannot fail over automatically. Add witness: {}.",
      "plan: restart: shop-0, switchover, shop-1 (image)",
      DOWNTIME,
      "plan: write downtime: with two voters and no witness, writes block while either instance restarts",
    ]);
  });

  test("treats naming the default image as no change", () => {
    const facts = { mysqlImage: "registry.example/mysql" };
    const next = buildShopCluster({ image: "registry.example/mysql:9.7" });
    expect(
      formatAdmissionWarnings(describeClusterChange({ next, previous: buildShopCluster(), facts })),
    ).toEqual(["plan: nothing changes in cluster shop"]);
  });

  test("estimates the size and duration of clones", () => {
    const status = (free: string, total: string, replicaServes = true): MySQLClusterStatus => {
      const disk = { free, total };
      const replica = { name: "shop-1", role: "replica", ready: replicaServes } as const;
      return {
        primary: "shop-0",
        members: [{ name: "shop-0", role: "primary", ready: true, disk }, replica],
      };
    };
    const lines = (state: MySQLClusterStatus, after: MySQLClusterSpec) =>
      listWarnings(buildShopCluster(after), buildShopCluster({}, { status: state })).slice(1);
    expect(lines(status("4096Mi", "10240Mi"), { instances: 5 })).toEqual([
      "plan: clone: up to 6Gi each, about 3 min in all at 64 MiB/s or faster; a retained volume only needs to catch up",
    ]);
    expect(lines(status("1024Gi", "2048Gi"), { readReplicas: [{ name: "reports" }] })[0]).toBe(
      "plan: clone: up to 10Gi, about 3 min at 64 MiB/s or faster; a retained volume only needs to catch up",
    );
    expect(lines(status("4096Mi", "10240Mi", false), { instances: 5 })).toEqual([
      "plan: clone: up to 6Gi each, about 6 min in all at 32 MiB/s or faster; a retained volume only needs to catch up",
    ]);
    expect(lines({ primary: "shop-0" }, { instances: 5 })).toEqual([]);
  });

  test("describes pausing, resuming and changes while paused", () => {
    expect(changed({ paused: true }, { paused: true, config: { max_connections: 5 } })).toEqual([
      "advice: shop is paused, so this request is postponed until you set spec.paused: false.",
      "plan: online: config.max_connections default -> 5 on 3 instances",
    ]);
    expect(changed({}, { paused: true })).toEqual([
      "plan: pause: the controller stops reconciling shop; automatic failover still works",
    ]);
    expect(changed({ paused: true }, {})).toEqual([
      "plan: resume: changes made while the cluster was paused are now applied",
    ]);
  });

  test("stops read replicas, replicas and then the primary, and defers changes until the next start", () => {
    const spec = (stopped: boolean, more: MySQLClusterSpec = {}) => ({
      readReplicas: [{ name: "reports" }],
      ...more,
      stopped,
    });
    const lines = (before: MySQLClusterSpec, after: MySQLClusterSpec) =>
      formatAdmissionWarnings(
        describeClusterChange({
          next: buildShopCluster(after),
          previous: buildShopCluster(before, { status }),
          facts: {},
        }),
      );
    expect(lines(spec(false), spec(true))).toEqual([
      "plan: stop: shop-reports-0, then shop-0, shop-2, then shop-1; volumes are kept; MySQL is unavailable",
    ]);
    const changed = { image: "x", config: { max_connections: 7 }, failover: { heartbeat: "200ms" } };
    const later = "plan: at the next start: config.max_connections, failover.heartbeat, image";
    expect(lines(spec(false), spec(true, changed))).toEqual([...lines(spec(false), spec(true)), later]);
    expect(lines(spec(true), spec(false, changed))).toEqual([...lines(spec(true), spec(false)), later]);
    expect(lines(spec(true), spec(true, { ...changed, deletion: { volumes: "delete" } }))).toEqual([
      "plan: online: deletion.volumes retain -> delete",
      later,
    ]);
    expect(lines(spec(true), spec(false))).toEqual(["plan: start: 4 pods on the existing volumes"]);
    expect(lines(spec(true), spec(true, { instances: 1 }))).toEqual([
      "advice: shop is stopped, so this request is postponed until you set spec.stopped: false.",
      "plan: remove: shop-1, shop-2; their volumes are kept; voters 3 -> 1",
      "plan: switchover: the primary is being removed, so another instance is promoted first",
      DOWNTIME,
    ]);
  });

  test("reports restarts that are pending from an earlier change", () => {
    const rolling = { status: { primary: "shop-1", rollout: { revision: "a", updated: 1, total: 3 } } };
    expect(listWarnings(buildShopCluster({}, rolling), buildShopCluster({}, rolling))).toEqual([
      "plan: pending: an earlier change still has to restart 2 pods",
    ]);
  });

  test("wraps a long restart order without truncating or dropping members", () => {
    const name = "a-cluster-with-a-name-of-32-chars";
    const pools = ["one", "two", "three"].map((pool) => ({ name: `reports-${pool}`, instances: 5 }));
    const spec = { instances: 9, readReplicas: pools };
    const buildCluster = (more: MySQLClusterSpec) =>
      buildShopCluster({ ...spec, ...more }, { metadata: { name } });
    const previous = { ...buildCluster({}), status: { primary: `${name}-3` } };
    const lines = formatAdmissionWarnings(
      describeClusterChange({ next: buildCluster({ image: "x" }), previous, facts: {} }),
    );
    expect(lines.every((line) => line.length <= 120 && !line.includes("…"))).toBe(true);
    const listedMembers = lines.join("\n").match(/a-cluster-with-a-name-of-32-chars-[\w-]*\d/g);
    expect(listedMembers).toHaveLength(24);
    expect(lines.at(-2)).toMatch(/^plan: then: .*switchover, a-cluster-with-a-name-of-32-chars-3 \(image\)$/);
  });

  test("summarises many options in one line, so that restarts are always shown", () => {
    const sizes = ["join", "sort", "read", "read_rnd", "preload"].map((name) => [
      `${name}_buffer_size`,
      131_072,
    ]);
    const online = { ...Object.fromEntries(sizes), max_connections: 7, wait_timeout: 60, back_log: 90 };
    const more = { interactive_timeout: 60, net_read_timeout: 60, net_write_timeout: 60 };
    expect(changed({}, { config: { ...online, ...more } })).toEqual([
      "plan: online: 10 options are applied without a restart",
      "plan: restart: shop-2, shop-0, switchover, shop-1 (config.back_log)",
      DOWNTIME,
    ]);
  });

  test("describes a creation only in a dry run", () => {
    const next = buildShopCluster({ readReplicas: [{ name: "reports" }] });
    expect(listWarnings(next)).toEqual([]);
    expect(listWarnings(next, undefined, { isDryRun: true })).toEqual([
      "plan: add: shop-0, shop-1, shop-2",
      "plan: add: shop-reports-0 (non-voting read replica)",
      "plan: service: shop-reports is created",
    ]);
  });

  test("announces a write downtime that matches the benchmark", () => {
    const file = join(__dirname, "../../docs/figures/failover.json");
    const { rows } = JSON.parse(readFileSync(file, "utf8")) as { rows: { row: string; p50: number }[] };
    const measured = rows.find(({ row }) => row === "switchover");
    // Results vary between machines and runs, so a factor of two is allowed either way.
    expect(Math.abs(Math.log2(SWITCHOVER_DOWNTIME_MS / measured!.p50)), file).toBeLessThanOrEqual(1);
  });

  test("is omitted for a rejected change and with the quiet annotation", () => {
    expect(
      reviewClusterChange(buildShopCluster({ version: "9.8" }), buildShopCluster()).map(
        ({ severity }) => severity,
      ),
    ).toEqual(["error"]);
    const quiet = { annotations: { "porpoise.dev/quiet": "" } };
    expect(
      reviewClusterChange(buildShopCluster({ image: "x" }, { metadata: quiet }), buildShopCluster()),
    ).toEqual([]);
  });
});

test("the plan of a rolling restart uses the cluster's last switchover instead of the benchmark", () => {
  const status = { primary: "shop-1", lastSwitchover: { outage: "2010ms" } };
  const next = buildShopCluster({ config: { innodb_page_cleaners: 3 } }, { status });
  expect(listWarnings(next, buildShopCluster({}, { status }))).toContain(
    "plan: write downtime: about 2 s at the switchover, based on this cluster's last switchover",
  );
});

test("the plan of a restored cluster says how to open its copied accounts", () => {
  const next = buildShopCluster({ bootstrap: { restore: { backup: "nightly" } } });
  expect(listWarnings(next, undefined)).toEqual([
    "plan: shop is restored from backup nightly",
    "plan: Copied accounts stay locked until you apply their MySQLUsers with spec.cluster: shop. If the originals still exist",
    "… in the same namespace, keep them. Give each new MySQLUser another metadata.name, and set its spec.name to the",
    "… account's name. It gets its own Secret",
    "plan: Accounts that were created in SQL are locked. Review each, then run ALTER USER ... ACCOUNT UNLOCK",
  ]);
});
