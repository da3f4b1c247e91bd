import { expect, test } from "vitest";
import { buildClusterMetadataDefaults } from "./defaults";

test("adds the finalizer and cluster label to those of the user", () => {
  expect(buildClusterMetadataDefaults({ name: "shop", finalizers: ["x/y"], labels: { team: "a" } })).toEqual({
    finalizers: ["x/y", "porpoise.dev/cleanup"],
    labels: { team: "a", "porpoise.dev/cluster": "shop" },
  });
});

test("does not duplicate the finalizer, and omits the label until the name is generated", () => {
  expect(buildClusterMetadataDefaults({ finalizers: ["porpoise.dev/cleanup"] })).toEqual({
    finalizers: ["porpoise.dev/cleanup"],
    labels: {},
  });
});
