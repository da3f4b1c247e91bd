import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { getSandboxNode, SANDBOX_NODES } from "./config";
import {
  renderCniConfig,
  renderContainerdConfig,
  renderCorefile,
  renderKubeletConfig,
  renderKubeProxyConfig,
  renderRuncWrapper,
} from "./render";

// Update the golden files with `npx vitest run --project unit sandbox -u`, and review every changed line.
const golden = (name: string): string => join(__dirname, "testdata", name);
const node = getSandboxNode("node2");

test("the containerd configuration matches its golden file", async () => {
  const text = renderContainerdConfig({
    root: "/state/nodes/node2/containerd",
    state: "/run/porpoise/node2/containerd",
    socket: "/run/porpoise/node2/containerd.sock",
    cniConf: "/state/nodes/node2/cni/net.d",
    pauseImage: "localhost/porpoise/pause:1",
    runc: "/state/nodes/node2/runc",
  });
  await expect(text).toMatchFileSnapshot(golden("containerd.toml"));
});

describe("the runc wrapper", () => {
  const dir = mkdtempSync(join(tmpdir(), "porpoise-runc-"));
  const at = (name: string): string => join(dir, name);
  const created = ["--root", "/run/a b", "create", "--pid-file", at("pid"), "id"];
  /** Runs the wrapper around a fake runc that prints its arguments and exits with `code`. */
  const run = (
    args: readonly string[],
    code = 0,
  ): { status: number | null; stdout: string; moved: string } => {
    const fakeRunc = `#!/bin/sh\necho "$@"; printf 4711 >${at("pid")}; exit ${code}\n`;
    writeFileSync(at("runc"), fakeRunc, { mode: 0o755 });
    writeFileSync(at("script"), renderRuncWrapper(at("runc"), dir), { mode: 0o755 });
    writeFileSync(at("cgroup.procs"), "");
    const { status, stdout } = spawnSync(at("script"), args, { encoding: "utf8" });
    return { status, stdout, moved: readFileSync(at("cgroup.procs"), "utf8") };
  };
  afterAll(() => rmSync(dir, { recursive: true }));

  test("moves a new container out of its CPU cgroup and passes arguments and exit code through", () => {
    expect(run(created)).toEqual({ status: 0, stdout: `${created.join(" ")}\n`, moved: "4711" });
  });

  test("moves nothing for other subcommands, after a failure, or if the cgroup does CPU accounting", () => {
    expect(run(["state", "id"])).toMatchObject({ status: 0, moved: "" });
    expect(run(created, 3)).toMatchObject({ status: 3, moved: "" });
    writeFileSync(at("cpuacct.usage"), "");
    expect(run(created)).toMatchObject({ status: 0, moved: "" });
  });
});

test("the CNI configuration matches its golden file", async () => {
  await expect(renderCniConfig(node, "/run/porpoise/node2/cni")).toMatchFileSnapshot(golden("cni.conflist"));
});

test("the kubelet configuration matches its golden file", async () => {
  const where = { clientCa: "/pki/ca.crt", socket: "/run/c.sock", dir: "/state/nodes/node2" };
  await expect(renderKubeletConfig(node, where)).toMatchFileSnapshot(golden("kubelet.json"));
});

test("the kube-proxy configuration with the production sync period matches its golden file", async () => {
  const options = { hostname: "node2", kubeconfig: "/pki/kube-proxy.kubeconfig", minSyncPeriod: "1s" };
  await expect(renderKubeProxyConfig(options)).toMatchFileSnapshot(golden("kube-proxy.json"));
});

test("the CoreDNS configuration matches its golden file", async () => {
  await expect(renderCorefile("/pki/addons.kubeconfig")).toMatchFileSnapshot(golden("Corefile"));
});

test("nodes have disjoint names, addresses and pod networks", () => {
  for (const field of ["name", "netns", "link", "ip", "podCidr", "ipv6", "podCidr6"] as const) {
    expect(new Set(SANDBOX_NODES.map((each) => each[field])).size).toBe(SANDBOX_NODES.length);
  }
});

test("finds a node by its name or network namespace, and rejects unknown names", () => {
  expect(getSandboxNode("pp-node3")).toBe(getSandboxNode("node3"));
  expect(() => getSandboxNode("node4")).toThrow("no node node4 in the sandbox; it has node1, node2, node3");
});

test("a network link's name fits the kernel's 15 characters", () => {
  for (const each of SANDBOX_NODES) expect(each.link.length).toBeLessThanOrEqual(15);
});
