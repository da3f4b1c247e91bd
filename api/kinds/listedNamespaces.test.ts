import { expect, test } from "vitest";
import { createSeededRandom } from "../../test/kit/random";
import { ANNOTATION } from "./labels";
import { formatListingTimes, getListedSince, listsNamespace, type NamespaceLists } from "./listedNamespaces";

const NAMESPACES = ["a", "b", "c"];

test("a namespace's time changes exactly when it becomes listed, whatever the edits", () => {
  const random = createSeededRandom(1);
  const pickEntries = () => [...NAMESPACES, "*"].filter(() => random() < 0.3);
  let cluster: NamespaceLists = { metadata: {}, spec: { allowedNamespaces: ["a"] } };
  const expected = new Map<string, string>();
  for (let step = 1; step <= 500; step += 1) {
    const [previous, now] = [cluster, new Date(step)];
    const spec = { allowedNamespaces: pickEntries(), trustedNamespaces: pickEntries() };
    const times = formatListingTimes({ metadata: {}, spec }, previous, now);
    cluster = {
      metadata: { annotations: times === undefined ? {} : { [ANNOTATION.listedSince]: times } },
      spec,
    };
    for (const namespace of [...NAMESPACES, "unnamed"].filter((one) => listsNamespace(cluster, one))) {
      if (!listsNamespace(previous, namespace)) expected.set(namespace, now.toISOString());
      expect(getListedSince(cluster, namespace), `${namespace} at step ${step}`).toBe(
        expected.get(namespace),
      );
    }
  }
});

test("an edit that leaves the lists unchanged adds no annotation", () => {
  const cluster = { metadata: {}, spec: { allowedNamespaces: ["a", "*"] } };
  expect(formatListingTimes(cluster, cluster, new Date())).toBeUndefined();
});

test("any text in the annotation is read without an error, and is stable once it has been rewritten", () => {
  const random = createSeededRandom(2);
  const fragments = ["a", "b", "*", "=", ",", "\n", "__proto__", "2026", "x".repeat(70)];
  const build = (text = "") => ({
    metadata: { annotations: { [ANNOTATION.listedSince]: text } },
    spec: { allowedNamespaces: ["a", "*"] },
  });
  const rewrite = (text?: string) => formatListingTimes(build(), build(text), new Date());
  for (let round = 0; round < 500; round += 1) {
    const text = Array.from({ length: 8 }, () => fragments[Math.floor(random() * fragments.length)]).join("");
    expect(rewrite(rewrite(text))).toBe(rewrite(text));
    expect(getListedSince(build(rewrite(text)), "a")).toBe(getListedSince(build(text), "a"));
  }
});

test.each([undefined, null, 5, { a: 1 }, [null]])(
  "ignores the malformed list %j, which the schema rejects later",
  (list) => {
    const next = { metadata: {}, spec: { allowedNamespaces: list as never } };
    expect(formatListingTimes(next, { metadata: {} }, new Date())).toBeUndefined();
  },
);
