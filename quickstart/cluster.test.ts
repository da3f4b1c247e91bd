import { expect, test } from "vitest";
import { getSandboxPaths } from "../sandbox/config";
import { findExternalKubeconfig } from "./cluster";

test.each([
  ["the sandbox when KUBECONFIG is unset", {}, undefined],
  ["the sandbox when KUBECONFIG is empty", { KUBECONFIG: "" }, undefined],
  ["the sandbox when KUBECONFIG points to it", { KUBECONFIG: getSandboxPaths().kubeconfig }, undefined],
  [
    "the sandbox as an existing cluster when an image is specified",
    { KUBECONFIG: getSandboxPaths().kubeconfig, PORPOISE_IMAGE: "r/porpoise:1" },
    getSandboxPaths().kubeconfig,
  ],
  ["the cluster that KUBECONFIG points to", { KUBECONFIG: "/home/me/.kube/config" }, "/home/me/.kube/config"],
])("the quickstart uses %s", (_, environment, expected) => {
  expect(findExternalKubeconfig(environment)).toBe(expected);
});
