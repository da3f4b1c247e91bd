import { expect, test } from "vitest";
import { paths } from "../sandbox/config";
import { existingKubeconfig } from "./cluster";

test.each([
  ["the sandbox when KUBECONFIG is unset", {}, undefined],
  ["the sandbox when KUBECONFIG is empty", { KUBECONFIG: "" }, undefined],
  ["the sandbox when KUBECONFIG points to it", { KUBECONFIG: paths().kubeconfig }, undefined],
  [
    "the sandbox as an existing cluster when an image is specified",
    { KUBECONFIG: paths().kubeconfig, PORPOISE_IMAGE: "r/porpoise:1" },
    paths().kubeconfig,
  ],
  ["the cluster that KUBECONFIG points to", { KUBECONFIG: "/home/me/.kube/config" }, "/home/me/.kube/config"],
])("the quickstart uses %s", (_, environment, meant) => {
  expect(existingKubeconfig(environment)).toBe(meant);
});
