/** Enforces NetworkPolicies for the tests that need it. Without this, the sandbox ignores them. */
import { installMissingAptPackages } from "../scripts/lib/apt";
import { pollUntilTrue } from "../scripts/lib/run";
import { buildGoTestTool } from "./binaries";
import { SANDBOX_NETWORK, SANDBOX_NODES, type SandboxNode } from "./config";
import { startSandboxDaemon } from "./daemon";
import { runInNetns } from "./kube";
import { SANDBOX_PKI_FILES } from "./pki";
import { findDaemonPid } from "./processes";

const NAME = "network-policy";
const getDaemonName = ({ name }: SandboxNode): string => `${NAME}-${name}`;

/** The enforcer writes its ACCEPT rule together with the rules of the node's pods. */
const hasRules = async ({ netns }: SandboxNode): Promise<boolean> =>
  /^-A KUBE-ROUTER-FORWARD .* -j ACCEPT$/m.test(await runInNetns(netns, ["iptables", "-w", "-S"]));

/** Starts the enforcer on every node, and waits for its rules. The first call builds it, which takes minutes. */
export async function startEnforcingNetworkPolicies(): Promise<void> {
  await installMissingAptPackages([{ file: "/usr/sbin/ipset", package: "ipset" }]);
  const program = await buildGoTestTool(NAME);
  for (const node of SANDBOX_NODES.filter((one) => findDaemonPid(getDaemonName(one)) === undefined))
    startSandboxDaemon({
      name: getDaemonName(node),
      netns: node.netns,
      command: [
        program,
        `--kubeconfig=${SANDBOX_PKI_FILES.kubeconfig("addons")}`,
        `--node=${node.name}`,
        `--services=${SANDBOX_NETWORK.services}`,
      ],
    });
  for (const node of SANDBOX_NODES)
    await pollUntilTrue(`${node.name} to enforce NetworkPolicies`, 120_000, () => hasRules(node));
}

/** Stops the enforcers that are running. Each removes its rules before it exits. */
export async function stopEnforcingNetworkPolicies(): Promise<void> {
  const names = SANDBOX_NODES.map(getDaemonName);
  const listPids = (): number[] => names.flatMap((name) => findDaemonPid(name) ?? []);
  for (const pid of listPids()) process.kill(pid, "SIGTERM");
  await pollUntilTrue("the NetworkPolicy enforcers to exit", 120_000, () => listPids().length === 0);
}
