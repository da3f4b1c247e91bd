import { expect, test } from "vitest";
import { describeReleaseChange, getReleaseFromDeployment } from "./release";

const old = { version: "0.1.0", build: "0abc" };
const same = { version: "0.2.0", build: "1abc" };
const now = { version: "0.2.0", build: "2abc" };

test.each([
  [undefined, now, "installing Porpoise 0.2.0 (build 2abc)"],
  [old, now, "upgrading Porpoise from 0.1.0 (build 0abc) to 0.2.0 (build 2abc)"],
  [same, now, "upgrading Porpoise from 0.2.0 (build 1abc) to 0.2.0 (build 2abc)"],
  [now, now, "Porpoise 0.2.0 (build 2abc) is already installed"],
  [now, old, "DOWNGRADING Porpoise from 0.2.0 (build 2abc) to 0.1.0 (build 0abc)"],
  [{ version: "0.10.0" }, now, "DOWNGRADING Porpoise from 0.10.0 to 0.2.0"],
  [{}, now, "upgrading Porpoise from an unknown version to"],
])("describes the release change from %j to %j", (from, to, text) =>
  expect(describeReleaseChange(from, to)).toContain(text),
);

const controller = (image: string, labels = {}) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "pepr-porpoise-watcher", labels },
  spec: { template: { metadata: { annotations: {} }, spec: { containers: [{ image }] } } },
});

test("the installed version comes from the version label, or from the image tag of earlier releases", () => {
  expect(getReleaseFromDeployment(controller("r:5000/porpoise:0.1.0")).version).toBe("0.1.0");
  expect(getReleaseFromDeployment(controller("r:5000/porpoise:f00d")).version).toBeUndefined();
  expect(
    getReleaseFromDeployment(controller("node:24-slim", { "app.kubernetes.io/version": "0.2.0" })).version,
  ).toBe("0.2.0");
});
