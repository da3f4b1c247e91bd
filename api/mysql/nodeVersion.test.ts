import { expect, test } from "vitest";
import { readInstallationImages } from "./images";
import { findNodeVersionProblem } from "./nodeVersion";

test.each([
  ["accepts the default image", {}, "24.24.0", undefined],
  ["accepts the tag 22", { PORPOISE_NODE_IMAGE: "node:22-slim" }, undefined, undefined],
  ["does not read a date as a version", { PORPOISE_NODE_IMAGE: "own/node:20261201" }, undefined, undefined],
  ["rejects the tag 26", { PORPOISE_NODE_IMAGE: "mirror:5000/node:26-slim" }, undefined, true],
  ["rejects a running Node.js 25 under any tag", { PORPOISE_NODE_IMAGE: "node:slim" }, "25.0.0", true],
  ["only warns if the MySQL image is the user's", { PORPOISE_MYSQL_IMAGE: "own/mysql" }, "26.1.0", false],
  [
    "ignores an unused image",
    { PORPOISE_IMAGE: "p:1", PORPOISE_NODE_IMAGE: "node:26" },
    undefined,
    undefined,
  ],
])("%s", (_, environment, version, isFatal) => {
  expect(findNodeVersionProblem(readInstallationImages(environment), version)?.isFatal).toBe(isFatal);
});
