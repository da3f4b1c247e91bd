/** Adds latency between members with delay.c. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import type { VethLink } from "../../kit/faults/network";
import { runHostCommand } from "../../../scripts/lib/run";

/**
 * Delays all packets between the members until the harness's namespaces are destroyed. Clients are unaffected,
 * and partitions still work. The program is compiled into `directory`.
 */
export async function delayPeerTraffic(
  links: readonly VethLink[],
  roundTripMs: number,
  directory: string,
): Promise<void> {
  const program = join(directory, "delay");
  await runHostCommand("gcc", ["-O2", "-Wall", "-Werror", "-o", program, join(__dirname, "delay.c")]);
  for (const { netns, ip } of links) {
    const inNamespace = ["netns", "exec", netns];
    const child = spawn("ip", [...inNamespace, program, String(roundTripMs / 2)], {
      stdio: ["ignore", "pipe", "ignore"],
    });
    await new Promise((resolve, reject) => {
      child.stdout.once("data", resolve);
      child.once("exit", (code) => reject(new Error(`${program} exited with code ${code}`)));
    });
    child.stdout.destroy();
    child.unref();
    const peers = links.flatMap((peer) => (peer.ip === ip ? [] : peer.ip)).join();
    const rule = ["-t", "mangle", "-A", "INPUT", "-s", peers, "-j", "NFQUEUE"];
    await runHostCommand("ip", [...inNamespace, "iptables", "-w", ...rule]);
  }
}
