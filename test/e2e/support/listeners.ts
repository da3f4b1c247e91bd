/** The sockets that pods listen on, according to the kernel and according to docs/security.md. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { listPodProcesses } from "../../../sandbox/faults";

export interface DocumentedListener {
  readonly pods: readonly string[];
  readonly port: number;
  /** The socket in the format of `listListeningSockets`. */
  readonly socket: string;
  readonly protocol: string;
}

export function readDocumentedListeners(): DocumentedListener[] {
  const page = readFileSync(join(CHECKOUT_ROOT, "docs/security.md"), "utf8");
  const section = page.split(/^## /m).find((text) => text.startsWith("Listening ports")) ?? "";
  const rows = section
    .split("\n")
    .filter((line) => line.startsWith("|"))
    .slice(2);
  return rows.map((row) => {
    const [, pods = "", port, address, protocol = ""] = row.split("|").map((cell) => cell.trim());
    return { pods: pods.split(", "), port: Number(port), socket: `tcp ${port} ${address}`, protocol };
  });
}

/** In /proc/net, the state of a listening TCP socket and of an unconnected UDP socket. */
const LISTENING = { tcp: "0A", udp: "07" };
/** 127.0.0.0/8, also mapped into IPv6, and ::1, in the kernel's byte order. */
const LOOPBACK = /^((0{16}FFFF0000)?\w{6}7F|0{24}01000000)$/;

/** Returns sorted entries such as "tcp 3306 pod" and "tcp 9105 loopback". `pod` is "namespace/name". */
export async function listListeningSockets(pod: string): Promise<string[]> {
  const [first] = await listPodProcesses(pod);
  if (first === undefined) throw new Error(`${pod} has no process`);
  const isExposed = new Map<string, boolean>();
  for (const [protocol, listening] of Object.entries(LISTENING)) {
    const tables = [protocol, `${protocol}6`].map((file) =>
      readFileSync(`/proc/${first.pid}/net/${file}`, "utf8"),
    );
    for (const line of tables.join("").split("\n")) {
      const [, local = "", , state] = line.trim().split(/\s+/);
      if (state !== listening) continue;
      const [address = "", port = ""] = local.split(":");
      const key = `${protocol} ${parseInt(port, 16)}`;
      isExposed.set(key, isExposed.get(key) === true || !LOOPBACK.test(address));
    }
  }
  return [...isExposed].map(([key, exposed]) => `${key} ${exposed ? "pod" : "loopback"}`).sort();
}
