/** Follows the alerts of one drill in Prometheus and Alertmanager. */
import { isDeepStrictEqual } from "node:util";
import { parseDurationMs } from "../../api/kinds/duration";
import { CLUSTER_ALERTS } from "../../capabilities/monitoring/rules/clusters";
import { INSTALLATION_ALERTS } from "../../capabilities/monitoring/rules/installation";
import type { AlertNotification, AlertmanagerAlert } from "../kit/monitoring/alertmanager";
import { waitFor } from "../kit/waits";
import { formatAlertKey, parseAlertKey } from "./drillCluster";
import type { DrillMonitoring } from "./monitoring";
import { SCRAPE_INTERVAL_SECONDS, SHORTENING_FACTOR } from "./shortenRules";

type Labels = Readonly<Record<string, string>>;

export const SHIPPED_ALERTS = [...CLUSTER_ALERTS, ...INSTALLATION_ALERTS];

/** One scrape and one evaluation, after which a new problem would be pending. */
const SETTLE_MS = 2 * SCRAPE_INTERVAL_SECONDS * 1_000;
/** Covers the controller's resync, a scrape and an evaluation on a busy machine. */
const DETECTION_TIMEOUT_MS = 120_000;
/** With a shortened range, a volume's predicted growth keeps changing sign, so that alert never settles. */
const PENDING_ALERTS = 'ALERTS{alertstate="pending",alertname!="PorpoiseVolumeFullSoon"}';

const isOperatorAlert = (labels: Labels): boolean =>
  INSTALLATION_ALERTS.some(({ name }) => name === labels["alertname"]);

export const getAlertKey = (labels: Labels): string =>
  formatAlertKey(labels["alertname"] ?? "", isOperatorAlert(labels) ? undefined : labels["cluster"]);

const listKeys = (all: readonly Labels[]): string => [...new Set(all.map(getAlertKey))].sort().join(", ");

function getShippedDelayMs(key: string): number {
  const found = SHIPPED_ALERTS.find(({ name }) => name === parseAlertKey(key).alert);
  if (!found) throw new Error(`Porpoise has no alert ${key}`);
  return parseDurationMs(found.for);
}

/**
 * Shortening the rules does not make a pod restart faster, so a shortened alert may fire briefly. Returns the
 * unexpected alerts whose condition lasted long enough to fire with the shipped `for` period too.
 */
export function findFalseAlarms(
  notifications: readonly AlertNotification[],
  expected: readonly string[],
): readonly string[] {
  const hadOutage = notifications.some(({ labels }) => getAlertKey(labels) === "PorpoiseNobodyWrites");
  const falseAlarms = notifications.filter(({ status, labels, atMs }, index) => {
    const key = getAlertKey(labels);
    if (status !== "firing" || expected.includes(key)) return false;
    // An outage really does use up the error budget, and this warning outlasts the page that inhibits it.
    if (key === "PorpoiseWritesMissTheirGoal" && hadOutage) return false;
    const end = notifications.slice(index + 1).find((later) => isDeepStrictEqual(later.labels, labels));
    // Alertmanager does not report the end of an alert that was inhibited in the meantime.
    const firedMs = end?.status === "resolved" ? end.atMs - atMs : 0;
    const delayMs = getShippedDelayMs(key);
    return delayMs / SHORTENING_FACTOR + firedMs >= delayMs;
  });
  return [...new Set(falseAlarms.map(({ labels }) => getAlertKey(labels)))];
}

export class AlertObserver {
  private readonly startedAtMs = Date.now();

  constructor(
    private readonly monitoring: DrillMonitoring,
    private readonly scope: { readonly namespace: string; readonly includesOperator: boolean },
    private readonly log: (message: string) => void,
  ) {}

  private isInScope(labels: Labels): boolean {
    if (isOperatorAlert(labels)) return this.scope.includesOperator;
    return labels["namespace"]?.startsWith(this.scope.namespace) ?? false;
  }

  listNotifications(): readonly AlertNotification[] {
    return this.monitoring.alertmanager.notifications.filter(
      ({ labels, atMs }) => atMs >= this.startedAtMs && this.isInScope(labels),
    );
  }

  /** Waits until exactly these alerts have been delivered and stay active, and no other alert is pending. */
  waitForExactly(expected: readonly string[], extraWaitMs = 0): Promise<readonly AlertmanagerAlert[]> {
    const wanted = [...expected].sort().join(", ");
    const delayMs = Math.max(0, ...expected.map(getShippedDelayMs)) / SHORTENING_FACTOR;
    const options = { deadlineMs: DETECTION_TIMEOUT_MS + delayMs + extraWaitMs, intervalMs: 1_000 };
    let mismatchedAtMs = Date.now();
    let lastState = "";
    return waitFor(`exactly the alerts [${wanted}]`, options, async () => {
      const { prometheus, alertmanager } = this.monitoring;
      const samples = await prometheus.queryInstant(PENDING_ALERTS);
      const pending = listKeys(samples.map(({ metric }) => metric).filter((one) => this.isInScope(one)));
      const all = (await alertmanager.listAlerts()).filter(({ labels }) => this.isInScope(labels));
      const active = all.filter(({ status }) => status.state === "active");
      const activeKeys = listKeys(active.map(({ labels }) => labels));
      const inhibited = listKeys(all.filter((one) => !active.includes(one)).map(({ labels }) => labels));
      const state = `active [${activeKeys}], inhibited [${inhibited}], pending [${pending}]`;
      if (state !== lastState) this.log(state);
      lastState = state;
      if (activeKeys !== wanted) mismatchedAtMs = Date.now();
      const delivered = this.listNotifications().map(({ labels }) => getAlertKey(labels));
      const isSettled = pending === "" && Date.now() - mismatchedAtMs >= SETTLE_MS;
      return isSettled && expected.every((key) => delivered.includes(key)) ? { value: active } : state;
    });
  }
}
