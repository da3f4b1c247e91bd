/**
 * The cluster that the end-to-end tests share, and their common steps: wait until it is healthy, start
 * writers, inject a fault and verify the data.
 */
import { expect, test } from "vitest";
import { names } from "../../api/kinds/names";
import { awaitHealthy, readCluster, readView, type ClusterRef } from "../../testkit/cluster/read";
import { applyExample } from "../../testkit/cluster/create";
import { leadershipOf, type Incident } from "../../testkit/faults/incident";
import { isGood, verdict, verdictText } from "../../testkit/clients/verdict";
import type { View } from "../../testkit/cluster/view";
import { waitFor } from "../../testkit/waits";
import { Writers, type WritersOptions } from "../../testkit/clients/writers";
import { dump } from "./evidence";
import { recordGap } from "./gaps";
import { expectExplained } from "./starved";

export const NAMESPACE = "porpoise-e2e";
export const SHOP: ClusterRef = { namespace: NAMESPACE, name: "shop" };

/**
 * Generous enough for two busy cores. The actual durations are recorded; this timeout only detects a hang.
 */
export const WHOLE_MS = 180_000;
/** A failover that takes longer than this is broken, not slow. */
export const OUTAGE_MAX_MS = 30_000;

/**
 * The load for planned changes. With shorter pauses, replicas on two cores spend most of a test catching up.
 */
export const UNHURRIED: WritersOptions = { pauseMs: 50 };

export const podOf = (instance: string, ref: ClusterRef = SHOP): string =>
  `${ref.namespace}/${names.pod(instance)}`;

/** Defines a test that saves the cluster's diagnostics if it fails. */
export function scenario(name: string, run: () => Promise<void>, ref: ClusterRef = SHOP): void {
  test(name, async () => {
    try {
      await run();
    } catch (cause) {
      console.error(`diagnostics saved to ${await dump(name, ref, cause)}`);
      throw cause;
    }
  });
}

/** Waits until the shared cluster is healthy, creating it if necessary. */
export async function wholeShop(): Promise<View> {
  if (!(await readCluster(SHOP))) return makeShop("apply until healthy");
  return awaitHealthy(SHOP, { deadlineMs: WHOLE_MS });
}

/** Applies the example manifest and records the time until the cluster is healthy under `row`. */
export async function makeShop(row: string): Promise<View> {
  const appliedAt = Date.now();
  await applyExample(NAMESPACE);
  const view = await awaitHealthy(SHOP, { deadlineMs: WHOLE_MS });
  recordGap(row, Date.now() - appliedAt);
  return view;
}

/** Calls `runWithWriters` for the shared cluster, which must be healthy before and afterwards. */
export async function underWriters(
  options: WritersOptions,
  run: (writers: Writers) => Promise<void>,
): Promise<void> {
  await wholeShop();
  await writingTo({ ref: SHOP, copies: 3, settled: wholeShop }, run, options);
}

interface Judged {
  readonly ref: ClusterRef;
  /** The number of instances that hold the data. */
  readonly copies: number;
  /** Awaited after the last write, before the data is verified. */
  readonly settled?: () => Promise<unknown>;
}

/**
 * Calls `run` while clients write, then checks that all instances are identical and have every acknowledged
 * row.
 */
export async function writingTo(
  { ref, copies, settled }: Judged,
  run: (writers: Writers) => Promise<void>,
  options: WritersOptions = {},
): Promise<void> {
  const writers = await Writers.start(ref, options);
  try {
    await run(writers);
  } finally {
    await writers.stop();
  }
  await settled?.();
  const written = [{ run: writers.run, entries: writers.entries() }];
  const judged = await verdict(ref, written, { instances: copies });
  expect(isGood(judged), verdictText(judged)).toBe(true);
  writers.forget();
}

/** Checks a failover, and records its write gap. */
export async function expectFailover(row: string, incident: Incident): Promise<void> {
  const { before, after, outage, furtherElections, wholeAfterMs } = incident;
  expect(after.term).toBeGreaterThan(before.term);
  expect(outage, "clients wrote before and after").toBeDefined();
  recordGap(row, outage?.ms ?? NaN);
  expect(outage?.ms).toBeLessThan(OUTAGE_MAX_MS);
  await expectExplained(furtherElections, SHOP, Date.now() - wholeAfterMs - 1_000);
}

/** Waits until the cluster is healthy in a later term than `before`, or in any term if `sameTerm` is set. */
export async function wholeAgain(before: View, { sameTerm }: { sameTerm: boolean }): Promise<View> {
  const { term } = leadershipOf(before);
  const deadlineMs = WHOLE_MS;
  return waitFor("the cluster to become healthy again", { deadlineMs, everyMs: 500 }, async () => {
    const view = await awaitHealthy(SHOP, { deadlineMs });
    const now = leadershipOf(view).term;
    return now > term || sameTerm ? { value: view } : `still term ${term}`;
  });
}

export const lookAt = (): Promise<View> => readView(SHOP);
