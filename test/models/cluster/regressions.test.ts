/** Shrunk sequences that once broke a rule. Unlike seeds, they stay the same when the generator changes. */
import { expect, test } from "vitest";
import { edit, revert, type Command, type Wait } from "./commands";
import { INITIAL_SPECS } from "./environment";
import type { Fields } from "./schema";
import { runSequence } from "./sequences";
import { QUICK_FORM } from "./simulated/environment";

const [ONE, THREE] = INITIAL_SPECS;
const change = (path: string, value: unknown, wait?: Wait) => edit(`MySQLCluster.${path}`, value, wait);
const mistake = (path: string, value: unknown, wait?: Wait) =>
  edit(`MySQLCluster.${path}`, value, wait, true);

test.each<[string, Fields, Command[]]>([
  [
    "scaling in to one instance has to wait for a move to another StorageClass",
    ONE,
    [change("instances", 3), change("storage.storageClass", "disks-fixed")],
  ],
  [
    "an ephemeral storage request is applied at once, and not by a later resize",
    THREE,
    [change("resources.requests.ephemeral-storage", "1Gi"), change("resources.requests.cpu", "80m")],
  ],
  [
    "a pod with only a limit on ephemeral storage is resized in place",
    THREE,
    [change("resources.limits.ephemeral-storage", "1Gi"), change("resources.requests.cpu", "80m")],
  ],
  ["a change of weights announces its switchover", THREE, [change("overrides[].weight", 2)]],

  [
    "a new pod that lacks a ConfigMap is reported as stalled",
    ONE,
    [mistake("readReplicas[].pod.envFrom", [{ configMapRef: { name: "absent" } }])],
  ],
  [
    "a failing postStart hook is reported as stalled",
    THREE,
    [mistake("pod.lifecycle.postStart", { exec: { command: ["sh", "-c", "exit 1"] } })],
  ],
  [
    "changing the class of a new extra volume is announced as irreversible",
    THREE,
    [change("storage.extra[].size", "1Gi", 0), change("storage.extra[].storageClass", "disks-fixed")],
  ],
  [
    "a deleted MySQLReadPool does not make every reconcile fail",
    ONE,
    [edit("MySQLReadPool.instances", 2, 0)],
  ],
  [
    "cancelling a reconfigure operation announces the restart that rolls it back",
    ONE,
    [edit("MySQLOperation.reconfigure.config", { innodb_read_io_threads: 2 }, 4)],
  ],
  [
    "an upgrade to the running version runs no restart that waits for a window",
    { ...ONE, maintenance: { restarts: "window", windows: [{ schedule: "0 3 29 2 *", duration: "1h" }] } },
    [edit("MySQLOperation.upgrade.version", "9.7", 0), change("resources.requests.ephemeral-storage", "1Gi")],
  ],
  [
    "an ephemeral storage request reaches a pod whose StatefulSet is being recreated",
    THREE,
    [
      mistake("storage.storageClass", "absent"),
      mistake("witness.pod.initContainers", [
        { name: "prepare", image: "mysql:9.7", command: ["sh", "-c", "exit 1"] },
      ]),
      revert(),
      revert(0),
      change("resources.requests.ephemeral-storage", "1Gi"),
      change("resources.limits.memory", "2Gi"),
    ],
  ],
  [
    "a witness that waits for the node of the instance it replaces is not reported as stalled",
    THREE,
    [
      change("pod.antiAffinity", "required"),
      change("witness.pod.containerSecurityContext", { readOnlyRootFilesystem: false }),
    ],
  ],
  [
    "a witness that finds no node is reported as stalled in the end",
    THREE,
    [change("pod.antiAffinity", "required"), mistake("witness.pod.nodeSelector", { disk: "absent" })],
  ],
  [
    "a scale-in that a stopped cluster rejects is accepted after it starts",
    ONE,
    [change("instances", 3), edit("MySQLOperation.type", "stop")],
  ],
])("%s", async (_, spec, commands) => {
  const { administrator, violation } = await runSequence(QUICK_FORM, spec, commands);
  expect(violation && administrator.describe(violation)).toBeUndefined();
  expect(administrator.requestCounts.accepted).toBeGreaterThanOrEqual(commands.length);
});
