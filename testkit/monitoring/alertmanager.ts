/** Runs Debian's Alertmanager on loopback, with a webhook receiver that records every notification. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { dump } from "js-yaml";
import { waitUntil } from "../waits";
import { MONITORING, monitoringProgram } from "./packages";
import type { Started } from "./processes";

type Labels = Readonly<Record<string, string>>;

interface Told {
  readonly status: "firing" | "resolved";
  readonly labels: Labels;
}

export interface Call extends Told {
  /** The time of receipt in epoch milliseconds. */
  readonly atMs: number;
}

export interface Pager {
  /** The address to which Prometheus sends alerts. */
  readonly address: string;
  readonly calls: readonly Call[];
  /** Waits until an alert of this name fires. Returns the notification time in epoch milliseconds. */
  wakes(name: string, limitMs: number): Promise<number>;
  /** Waits until all alerts of this name are resolved. Returns the time of the last notification. */
  calms(name: string, limitMs: number): Promise<number>;
  close(): void;
}

/**
 * Debian's build reads a template from /usr/share. A private overlay leaves the host's directory unchanged.
 */
const WITH_ITS_SHARE =
  'mount -t overlay overlay -o "lowerdir=$1:/usr/share" /usr/share && shift && exec "$@"';

export async function startAlertmanager(started: Started, port: number): Promise<Pager> {
  const calls: Call[] = [];
  const person = createServer((request, response) => {
    const parts: Buffer[] = [];
    request.on("data", (part: Buffer) => void parts.push(part));
    request.on("end", () => {
      const { alerts } = JSON.parse(Buffer.concat(parts).toString()) as { readonly alerts: readonly Told[] };
      calls.push(...alerts.map(({ status, labels }) => ({ status, labels, atMs: Date.now() })));
      response.end();
    });
  });
  await new Promise<void>((resolve) => person.listen(0, "127.0.0.1", resolve));
  const { port: heard } = person.address() as AddressInfo;
  const folder = join(started.directory, "alertmanager");
  await mkdir(folder, { recursive: true });
  const config = {
    // Send each alert separately and immediately.
    route: { receiver: "person", group_by: ["..."], group_wait: "0s", group_interval: "1s" },
    receivers: [{ name: "person", webhook_configs: [{ url: `http://127.0.0.1:${heard}/` }] }],
  };
  await writeFile(join(folder, "alertmanager.yaml"), dump(config));
  const address = `127.0.0.1:${port}`;
  started.run("alertmanager", [
    ...["unshare", "-m", "sh", "-c", WITH_ITS_SHARE, "sh", MONITORING.file("usr/share")],
    ...monitoringProgram("prometheus-alertmanager"),
    ...[`--config.file=${folder}/alertmanager.yaml`, `--storage.path=${folder}/data`],
    // An empty address disables clustering.
    ...[`--web.listen-address=${address}`, "--cluster.listen-address="],
  ]);
  await waitUntil("Alertmanager", async () => (await fetch(`http://${address}/-/ready`)).ok);
  const firing = (name: string): readonly Call[] => firingOf(calls, name);
  const lastOf = (name: string): number =>
    Math.max(...calls.filter(({ labels }) => labels["alertname"] === name).map(({ atMs }) => atMs));
  return {
    address,
    calls,
    async wakes(name, limitMs) {
      await waitUntil(`alert ${name}`, () => firing(name).length > 0, limitMs);
      return Math.min(...firing(name).map(({ atMs }) => atMs));
    },
    async calms(name, limitMs) {
      await waitUntil(`alert ${name} to clear`, () => firing(name).length === 0, limitMs);
      return lastOf(name);
    },
    close: () => void person.close(),
  };
}

/** Returns the first notification of each unresolved alert of this name. */
function firingOf(calls: readonly Call[], name: string): readonly Call[] {
  const open = new Map<string, Call>();
  for (const call of calls.filter(({ labels }) => labels["alertname"] === name)) {
    const key = JSON.stringify(Object.entries(call.labels).sort());
    if (call.status === "resolved") open.delete(key);
    else if (!open.has(key)) open.set(key, call);
  }
  return [...open.values()];
}
