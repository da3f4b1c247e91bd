/** Runs Debian's Alertmanager on loopback, with a webhook receiver that records every notification. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { dump } from "js-yaml";
import { waitUntil } from "../waits";
import { MONITORING_PACKAGES, buildMonitoringCommand } from "./packages";
import type { TestProcessGroup } from "./processes";

type Labels = Readonly<Record<string, string>>;

interface WebhookAlert {
  readonly status: "firing" | "resolved";
  readonly labels: Labels;
}

export interface AlertNotification extends WebhookAlert {
  /** The time of receipt in epoch milliseconds. */
  readonly atMs: number;
}

export interface AlertmanagerAlert {
  readonly labels: Labels;
  readonly annotations: Labels;
  readonly status: { readonly state: "active" | "suppressed" | "unprocessed" };
}

export interface TestAlertmanager {
  /** The address to which Prometheus sends alerts. */
  readonly address: string;
  readonly notifications: readonly AlertNotification[];
  /** Returns the firing alerts, including the inhibited ones. */
  listAlerts(): Promise<readonly AlertmanagerAlert[]>;
  /** Waits until an alert of this name fires. Returns the notification time in epoch milliseconds. */
  waitForFiring(name: string, limitMs: number): Promise<number>;
  /** Waits until all alerts of this name are resolved. Returns the time of the last notification. */
  waitForResolved(name: string, limitMs: number): Promise<number>;
  close(): void;
}

/**
 * Debian's build reads a template from /usr/share. A private overlay leaves the host's directory unchanged.
 */
const OVERLAY_USR_SHARE_SCRIPT =
  'mount -t overlay overlay -o "lowerdir=$1:/usr/share" /usr/share && shift && exec "$@"';

/** The route and the receivers of `baseConfig` are replaced. */
export async function startAlertmanager(
  processes: TestProcessGroup,
  port: number,
  baseConfig: object = {},
): Promise<TestAlertmanager> {
  const notifications: AlertNotification[] = [];
  const receiver = createServer((request, response) => {
    const parts: Buffer[] = [];
    request.on("data", (part: Buffer) => void parts.push(part));
    request.on("end", () => {
      const { alerts } = JSON.parse(Buffer.concat(parts).toString()) as {
        readonly alerts: readonly WebhookAlert[];
      };
      notifications.push(...alerts.map(({ status, labels }) => ({ status, labels, atMs: Date.now() })));
      response.end();
    });
  });
  await new Promise<void>((resolve) => receiver.listen(0, "127.0.0.1", resolve));
  const { port: receiverPort } = receiver.address() as AddressInfo;
  const folder = join(processes.directory, "alertmanager");
  await mkdir(folder, { recursive: true });
  const config = {
    ...baseConfig,
    // Send each alert separately and immediately.
    route: { receiver: "person", group_by: ["..."], group_wait: "0s", group_interval: "1s" },
    receivers: [{ name: "person", webhook_configs: [{ url: `http://127.0.0.1:${receiverPort}/` }] }],
  };
  await writeFile(join(folder, "alertmanager.yaml"), dump(config));
  const address = `127.0.0.1:${port}`;
  processes.run("alertmanager", [
    ...[
      "unshare",
      "-m",
      "sh",
      "-c",
      OVERLAY_USR_SHARE_SCRIPT,
      "sh",
      MONITORING_PACKAGES.resolvePath("usr/share"),
    ],
    ...buildMonitoringCommand("prometheus-alertmanager"),
    ...[`--config.file=${folder}/alertmanager.yaml`, `--storage.path=${folder}/data`],
    // An empty address disables clustering.
    ...[`--web.listen-address=${address}`, "--cluster.listen-address="],
  ]);
  await waitUntil("Alertmanager", async () => (await fetch(`http://${address}/-/ready`)).ok);
  const firing = (name: string): readonly AlertNotification[] => selectFiringAlerts(notifications, name);
  const getLastNotificationTime = (name: string): number =>
    Math.max(...notifications.filter(({ labels }) => labels["alertname"] === name).map(({ atMs }) => atMs));
  return {
    address,
    notifications,
    listAlerts: async () =>
      (await (await fetch(`http://${address}/api/v2/alerts`)).json()) as AlertmanagerAlert[],
    async waitForFiring(name, limitMs) {
      await waitUntil(`alert ${name}`, () => firing(name).length > 0, limitMs);
      return Math.min(...firing(name).map(({ atMs }) => atMs));
    },
    async waitForResolved(name, limitMs) {
      await waitUntil(`alert ${name} to clear`, () => firing(name).length === 0, limitMs);
      return getLastNotificationTime(name);
    },
    close: () => void receiver.close(),
  };
}

/** Returns the first notification of each unresolved alert of this name. */
function selectFiringAlerts(calls: readonly AlertNotification[], name: string): readonly AlertNotification[] {
  const open = new Map<string, AlertNotification>();
  for (const call of calls.filter(({ labels }) => labels["alertname"] === name)) {
    const key = JSON.stringify(Object.entries(call.labels).sort());
    if (call.status === "resolved") open.delete(key);
    else if (!open.has(key)) open.set(key, call);
  }
  return [...open.values()];
}
