import { toCliError } from "../../plugin/framework/errors";
import { checkBackup, checkRestore } from "./backup";
import { cleanUp, ignoreInterrupt } from "./cleanup";
import { checkCluster, checkExpansion, checkFailover, checkService } from "./cluster";
import { checkImage } from "./image";
import { checkFsync, checkNetwork } from "./latency";
import type { AcceptanceOptions } from "./options";
import { checkOperator, checkStorageClass, createNamespace } from "./platform";
import { CheckFailure, type CheckResult } from "./report";
import { checkStore } from "./store";
import type { AcceptanceRun } from "./testRun";

interface Check {
  readonly name: string;
  /** The check is skipped if one of these has failed, or depends on one that has. */
  readonly prerequisites: readonly string[];
  /** Returns what it observed. Any error is a failure. */
  readonly run: (run: AcceptanceRun) => Promise<string>;
  /** Applies unless the error has its own. */
  readonly remedy: string;
}

const SERVICE_REMEDY =
  "Check cluster DNS, network policies, and that the Service proxy supports EndpointSlices without a selector.";

/** The quick checks come first, so that a wrong setting is reported before a cluster is created. */
export const ACCEPTANCE_CHECKS: readonly Check[] = [
  {
    name: "operator",
    prerequisites: [],
    run: checkOperator,
    remedy:
      "Run the test as a cluster administrator with kubectl, and check kubectl -n pepr-system get pods.",
  },
  {
    name: "storage-class",
    prerequisites: ["operator"],
    run: checkStorageClass,
    remedy: "Check kubectl get storageclasses.",
  },
  {
    name: "namespace",
    prerequisites: ["operator"],
    run: createNamespace,
    remedy: "Check that your permissions and admission policies allow a new namespace.",
  },
  {
    name: "image",
    prerequisites: ["namespace"],
    run: checkImage,
    remedy:
      "Check that the image exists and has sh, and that a node can run the pod. For a private registry, pass --image-pull-secret.",
  },
  {
    name: "store",
    prerequisites: ["namespace"],
    run: checkStore,
    remedy:
      "Correct the MySQLBackupStore or its Secret. A workload identity must trust the namespace that --test-namespace names.",
  },
  {
    name: "cluster",
    prerequisites: ["storage-class", "image", "store"],
    run: checkCluster,
    remedy:
      "Check that the nodes have room for three instances, and that the StorageClass provisions volumes of --volume-size.",
  },
  {
    name: "primary-service",
    prerequisites: ["cluster"],
    run: (run) => checkService(run, "primary"),
    remedy: SERVICE_REMEDY,
  },
  {
    name: "replicas-service",
    prerequisites: ["cluster"],
    run: (run) => checkService(run, "replicas"),
    remedy: SERVICE_REMEDY,
  },
  {
    name: "network",
    prerequisites: ["cluster"],
    run: checkNetwork,
    remedy: "Keep the instances in one region, because each commit waits for a round trip between them.",
  },
  {
    name: "fsync",
    prerequisites: ["cluster"],
    run: checkFsync,
    remedy: "Choose a faster StorageClass or provision more IOPS, because each commit waits for the disk.",
  },
  {
    name: "failover",
    prerequisites: ["primary-service"],
    run: checkFailover,
    remedy:
      "Check that the pods can reach the API server, and that a new pod can mount its volume. Report lost rows as a bug.",
  },
  {
    name: "expansion",
    prerequisites: ["cluster"],
    run: checkExpansion,
    remedy:
      "Use a CSI driver that expands mounted volumes, and check its limits. To accept volumes of a fixed size, pass --skip=expansion.",
  },
  {
    name: "backup",
    prerequisites: ["cluster"],
    run: checkBackup,
    remedy:
      "Check that the credentials can write to the store, and that there is room for the Job and its temporary volume.",
  },
  {
    name: "restore",
    prerequisites: ["backup"],
    run: checkRestore,
    remedy:
      "Check that the credentials can read from the store, and that there is room for a fourth instance.",
  },
];

const CLEANUP: Check = {
  name: "cleanup",
  prerequisites: [],
  run: cleanUp,
  remedy: "Delete the remaining objects yourself.",
};

type Explanation = Required<Pick<CheckResult, "message" | "remedy">>;

/** Returns why the command line leaves a check out, if it does. Pure. */
function explainExclusion(name: string, { skip, store }: AcceptanceOptions): Explanation | undefined {
  if (store === undefined && ["store", "backup", "restore"].includes(name))
    return { message: "No backup store was given", remedy: "Pass --store=NAMESPACE/NAME." };
  const flag = skip.find((skipped) => skipped === name || (skipped === "backup" && name === "restore"));
  if (flag === undefined) return undefined;
  return { message: `Excluded by --skip=${flag}`, remedy: "Run the test without that flag." };
}

const INTERRUPTED: Explanation = { message: "The test was interrupted", remedy: "Run the test again." };

/** Never throws, and always ends with the cleanup. */
export async function runAcceptanceChecks(run: AcceptanceRun): Promise<CheckResult[]> {
  const results: CheckResult[] = [];
  /** Maps each check that failed, or could not run, to the failed check that is the cause. */
  const causes = new Map<string, string>();
  for (const check of ACCEPTANCE_CHECKS) {
    const { name, prerequisites } = check;
    const cause = prerequisites.map((need) => causes.get(need)).find(Boolean);
    const reason =
      explainExclusion(name, run) ??
      (cause && {
        message: `The ${cause} check failed`,
        remedy: "Fix that failure, and run the test again.",
      });
    const result: CheckResult = reason ? { name, result: "skipped", ...reason } : await runCheck(check, run);
    if (cause !== undefined || result.result === "fail") causes.set(name, cause ?? name);
    results.push(result);
  }
  return [...results, await runCheck(CLEANUP, ignoreInterrupt(run))];
}

async function runCheck(check: Check, run: AcceptanceRun): Promise<CheckResult> {
  const { name } = check;
  const { output, host } = run.call;
  try {
    host.signal.throwIfAborted();
    output.printNotice(output.colourise("strong", `Running: ${name}`));
    return { name, result: "pass", message: await check.run(run) };
  } catch (error) {
    if (host.signal.aborted) return { name, result: "skipped", ...INTERRUPTED };
    const { message } = toCliError(error);
    output.printNotice(`${output.colourise("bad", "Failed:")} ${message}`);
    return { name, result: "fail", message, remedy: (error instanceof CheckFailure ? error : check).remedy };
  }
}
