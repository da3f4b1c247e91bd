import { expect, test } from "vitest";
import {
  updateCommitSendProgress,
  getMaxBytesSent,
  MIN_SEND_PROGRESS_BYTES,
  type CommitSendProgress,
  type BytesSentToReplica,
} from "./sendProgress";

const MB = 2 ** 20;

/** Feeds in samples one second apart. Each gives the connection and byte count of every replica. */
function applySamples(
  ...all: readonly Readonly<Record<string, readonly [connection: string, bytes: number]>>[]
) {
  return all.reduce<CommitSendProgress | undefined>((last, sample, second) => {
    const sent = Object.entries(sample).map(([replica, [connection, bytes]]): BytesSentToReplica => ({
      replica,
      connection,
      bytes,
    }));
    return updateCommitSendProgress(last, sent, second * 1_000);
  }, undefined);
}

test("bytes sent before the wait began are not progress", () => {
  expect(applySamples({ b: ["7", 900 * MB] })?.lastProgressAt).toBeUndefined();
});

test("bytes sent to any replica are progress", () => {
  const sending = applySamples(
    { b: ["7", 900 * MB], c: ["8", 900 * MB] },
    { b: ["7", 900 * MB], c: ["8", 912 * MB] },
    { b: ["7", 900 * MB], c: ["8", 924 * MB] },
  );
  expect(sending?.lastProgressAt).toBe(2_000);
  expect(getMaxBytesSent(sending as CommitSendProgress)).toBe(24 * MB);
});

test("heartbeats on an idle replication connection are not progress", () => {
  const beats = Array.from({ length: 60 }, (_, second) => ({ b: ["7", 900 * MB + second * 120] as const }));
  expect(applySamples(...beats)?.lastProgressAt).toBeUndefined();
});

test("resending to a reconnected replica is progress only beyond its previous maximum", () => {
  const before = [{ b: ["7", 0] }, { b: ["7", 100 * MB] }] as const;
  expect(applySamples(...before, { b: ["9", 5 * MB] }, { b: ["9", 99 * MB] })?.lastProgressAt).toBe(1_000);
  expect(
    applySamples(...before, { b: ["9", 5 * MB] }, { b: ["9", 100 * MB + MIN_SEND_PROGRESS_BYTES] })
      ?.lastProgressAt,
  ).toBe(3_000);
});

test("sending to a slower replica is progress even after a faster one has disconnected", () => {
  const sending = applySamples(
    { b: ["7", 0], c: ["8", 0] },
    { b: ["7", 200 * MB], c: ["8", 50 * MB] },
    { c: ["8", 60 * MB] },
  );
  expect(sending?.lastProgressAt).toBe(2_000);
});

test("all bytes sent to a replica that connects during the wait are progress", () => {
  expect(applySamples({}, { b: ["7", MB] })?.lastProgressAt).toBe(1_000);
});
