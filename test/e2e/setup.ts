/**
 * Global setup for the end-to-end tests: starts or reuses the sandbox, installs this checkout's Porpoise, and
 * empties the test namespace.
 */
import { existsSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { deleteNamespace, ensureNamespace } from "../../testkit/cluster/create";
import { install } from "../../testkit/cluster/install";
import { step } from "../../testkit/command/terminal";
import { kubectl } from "../../sandbox/kube";
import { exclusively, holder, holderAlive } from "../../sandbox/lock";
import { failuresDir } from "./evidence";
import { forgetGaps, writeGaps } from "./gaps";
import { NAMESPACE } from "./shop";

const TURN_FILE = join(tmpdir(), "porpoise-e2e.lock");

/** `name` is the project name from vitest.config.ts. */
export default async function setup({ name }: { readonly name: string }): Promise<() => Promise<void>> {
  const release = await takeTurn();
  try {
    await prepare();
  } catch (cause) {
    await release();
    throw cause;
  }
  return async () => {
    writeGaps(name);
    // After a failure the cluster stays for inspection; the next run deletes it.
    if (!existsSync(failuresDir))
      await kubectl(["delete", "namespace", NAMESPACE, "--ignore-not-found", "--wait=false"]);
    await release();
  };
}

/** Concurrent runs would delete each other's clusters, so they take a lock. Returns its release function. */
async function takeTurn(): Promise<() => Promise<void>> {
  const held = holder(TURN_FILE);
  // Another project of the same run holds the lock, as in `vitest run --project e2e --project e2e-long`.
  if (held?.pid === process.pid && holderAlive(held)) return () => Promise.resolve();
  let end: () => void = () => undefined;
  let turn: Promise<void> = Promise.resolve();
  await new Promise<void>((taken) => {
    turn = exclusively(TURN_FILE, () => {
      taken();
      return new Promise<void>((done) => (end = done));
    });
  });
  return () => {
    end();
    return turn;
  };
}

async function prepare(): Promise<void> {
  rmSync(failuresDir, { recursive: true, force: true });
  forgetGaps();
  await install(step);
  // An older cluster may run an older image.
  await deleteNamespace(NAMESPACE);
  await ensureNamespace(NAMESPACE);
}
