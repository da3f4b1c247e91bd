/**
 * Runs the commands of docs/install.md while a cluster takes writes: upgrades, uninstalls and reinstalls
 * Porpoise with all three methods. The cluster must keep its pods, mysqld processes and term. Both namespaces
 * enforce the "restricted" Pod Security Standard.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect } from "vitest";
import { version } from "../../../package.json";
import { applyExample, deleteNamespace } from "../../../testkit/cluster/create";
import { awaitHealthy, type ClusterRef } from "../../../testkit/cluster/read";
import { waitFor } from "../../../testkit/waits";
import { Writers } from "../../../testkit/clients/writers";
import { CHECKOUT } from "../../../scripts/lib/directories";
import { IMAGES } from "../../../images/names";
import { paths } from "../../../sandbox/config";
import { buildTool } from "../../../sandbox/build";
import { loadPorpoise } from "../../../sandbox/images";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { run } from "../../../sandbox/run";
import { commandsOf } from "../../samples/page";
import { controllerFollows, expectUntouched, snapshot, type Snapshot } from "../release";
import { OUTAGE_MAX_MS, WHOLE_MS, scenario as storyOf } from "../shop";

const SHOP: ClusterRef = { namespace: "porpoise-e2e-install", name: "shop" };
/** Defines a test that saves the diagnostics of this file's cluster. */
const scenario = (name: string, tell: () => Promise<void>): void => storyOf(name, tell, SHOP);
/** `npx pepr deploy` has to compile with a third of the CPU that the writers leave. */
const COMMAND_MS = 800_000;
/** Building Helm from source takes minutes. */
const TOOLS_MS = 900_000;

/** Returns the commands of a marked block, without the build, which has just run. */
const commands = (mark: string): string[] =>
  commandsOf(mark).filter((line) => line !== "npx pepr build -i $PORPOISE_IMAGE");

let path = "";
/** An interrupted npx corrupts its cache, so each run uses a new one. */
const npmCache = mkdtempSync(join(tmpdir(), "porpoise-npm-"));
const environment = (): Record<string, string> => ({
  KUBECONFIG: paths().kubeconfig,
  npm_config_cache: npmCache,
  PORPOISE_IMAGE: IMAGES.porpoise(version),
  PATH: `${path}:${paths().bin}:${process.env["PATH"] ?? ""}`,
});

/**
 * The user's workstation shares its cores with the nodes here. To compensate, commands run in their own
 * scheduler group with a third of the weight. `nice` only has an effect within a group.
 */
const ASIDE = "{ echo 5 >/proc/self/autogroup; } 2>/dev/null || :";

/** Runs a shell command and returns its output. */
const type = (line: string, env: Record<string, string> = {}): Promise<string> =>
  // Without --norc, bash may mistake a socket on stdin for a remote login and read its startup files.
  run("setsid", ["--wait", "bash", "--norc", "-euo", "pipefail", "-c", `${ASIDE}\n${line} 2>&1`], {
    cwd: CHECKOUT,
    env: { ...environment(), ...env },
    timeoutMs: COMMAND_MS,
  });

async function follow(mark: string): Promise<string> {
  const printed = [];
  for (const line of commands(mark)) printed.push(await type(line));
  return printed.join("\n");
}

/** Sends admission requests until stopped, then returns their number and the errors. */
function askingAdmission(): { stop: () => Promise<{ asked: number; refused: string[] }> } {
  let going = true;
  let asked = 0;
  const refused: string[] = [];
  const loop = (async () => {
    while (going) {
      asked += 1;
      const args = [
        "-n",
        SHOP.namespace,
        "annotate",
        "mysqlcluster",
        "shop",
        `asked=${asked}`,
        "--overwrite",
      ];
      await kubectl([...args, "--dry-run=server"]).catch((error: unknown) => refused.push(String(error)));
    }
  })();
  return {
    stop: async () => {
      going = false;
      await loop;
      return { asked, refused };
    },
  };
}

/** Upgrades with the marked block, and checks that no admission request fails while the pods are replaced. */
async function upgrade(mark: string): Promise<void> {
  const other = '{"spec":{"template":{"metadata":{"annotations":{"porpoise.dev/module":"of-former"}}}}}';
  for (const name of ["pepr-porpoise", "pepr-porpoise-watcher"])
    await kubectl(["-n", "pepr-system", "patch", "deployment", name, "--type=merge", "-p", other]);
  const admission = askingAdmission();
  try {
    await follow(mark);
  } finally {
    await admission.stop();
  }
  const { asked, refused } = await admission.stop();
  expect(refused).toEqual([]);
  // A busy machine sends about one request per second, and the upgrade takes about ten seconds.
  expect(asked).toBeGreaterThan(3);
}

const installed = async (): Promise<string> =>
  (await kubectl(["get", "namespace,deployment,validatingwebhookconfiguration", "-A", "-o", "name"]))
    .split("\n")
    .filter((name) => /pepr/.test(name))
    .join(" ");

describe("docs/install.md", () => {
  let writers: Writers;
  let before: Snapshot;

  beforeAll(async () => {
    path = dirname(await buildTool("helm"));
    await loadPorpoise();
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    await applyManifests([
      { apiVersion: "v1", kind: "Namespace", metadata: { name: SHOP.namespace, labels } },
    ]);
    await applyExample(SHOP.namespace);
    await awaitHealthy(SHOP, { deadlineMs: WHOLE_MS });
    writers = await Writers.start(SHOP);
    before = await snapshot(SHOP);
  }, TOOLS_MS);

  afterAll(async () => {
    rmSync(npmCache, { recursive: true, force: true });
    await writers?.stop();
    writers?.forget();
    // Even after a failure, leave Porpoise installed without a Helm release for the next test.
    await type("helm uninstall porpoise --namespace pepr-system --ignore-not-found --wait");
    await type("npm run --silent deploy");
    await deleteNamespace(SHOP.namespace);
  }, 400_000);

  scenario("an upgrade causes no pod restart, failover or failed admission request", async () => {
    await upgrade("npx");
    await expectUntouched(SHOP, before);
    expect(await follow("check")).toContain("mysqlcluster.porpoise.dev/shop created (server dry run)");
    await controllerFollows(SHOP);
  });

  scenario("uninstall refuses while clusters exist, and leaves them running with CLUSTERS=keep", async () => {
    await expect(follow("uninstall")).rejects.toThrow("Nothing was removed: 1 cluster");
    expect(await installed()).toContain("deployment.apps/pepr-porpoise");
    const printed = await type(commands("uninstall").join("\n"), { CLUSTERS: "keep" });
    expect(printed).toContain(`To keep: MySQLCluster ${SHOP.namespace}/shop`);
    await waitFor(
      "the operator's objects to be deleted",
      { deadlineMs: WHOLE_MS, everyMs: 500 },
      async () => {
        const left = await installed();
        return left === "" ? { value: left } : left;
      },
    );
    expect(await kubectl(["-n", SHOP.namespace, "get", "mysqlcluster,pvc,secret", "-o", "name"])).toMatch(
      /mysqlcluster.porpoise.dev\/shop[\s\S]+persistentvolumeclaim\/data-shop-0-0[\s\S]+secret\/shop-app/,
    );
    await expectUntouched(SHOP, before);
  });

  scenario("a kubectl installation adopts the running cluster and can be upgraded", async () => {
    await follow("kubectl");
    await controllerFollows(SHOP);
    await expectUntouched(SHOP, before);
    await upgrade("kubectl");
    await controllerFollows(SHOP);
    await expectUntouched(SHOP, before);
  });

  scenario("Helm installs both over an existing installation and from scratch", async () => {
    await upgrade("helm");
    await controllerFollows(SHOP);
    await type("helm uninstall porpoise --namespace pepr-system --wait");
    expect(await kubectl(["get", "crd", "mysqlclusters.porpoise.dev", "-o", "name"])).toContain(
      "mysqlclusters",
    );
    await expectUntouched(SHOP, before);
    await follow("helm");
    await controllerFollows(SHOP);
    await expectUntouched(SHOP, before);
  });

  scenario("the save command exports the MySQL image with all its layers", async () => {
    const directory = mkdtempSync(join(tmpdir(), "porpoise-save-"));
    try {
      const [line = ""] = commandsOf("images").filter((one) => one.endsWith("save mysql.tar mysql"));
      const file = join(directory, "mysql.tar");
      await type(line.replace("mysql.tar", file));
      const index = JSON.parse(await type(`tar -xOf ${file} ./index.json`)) as {
        manifests: { digest: string }[];
      };
      expect(index.manifests).toHaveLength(1);
      const blob = (digest = "") => `./blobs/${digest.replace(":", "/")}`;
      const manifest = JSON.parse(await type(`tar -xOf ${file} ${blob(index.manifests[0]?.digest)}`)) as {
        config: { digest: string };
        layers: { digest: string }[];
      };
      const held = await type(`tar -tf ${file}`);
      for (const { digest } of [manifest.config, ...manifest.layers]) expect(held).toContain(blob(digest));
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  });

  scenario("clients kept writing throughout all installations", async () => {
    await writers.stop();
    const commits = writers.entries().flatMap(({ outcome, at }) => (outcome === "ok" ? [at] : []));
    commits.sort((one, other) => one - other);
    const gaps = commits.slice(1).map((at, index) => at - (commits[index] ?? at));
    expect(commits.length).toBeGreaterThan(1_000);
    // There are too many gaps to spread into Math.max.
    expect(gaps.reduce((most, gap) => Math.max(most, gap), 0)).toBeLessThan(OUTAGE_MAX_MS);
  });
});
