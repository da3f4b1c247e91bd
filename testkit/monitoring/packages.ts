/** Prometheus, Alertmanager and mysqld_exporter for tests. */
import { Unpacked, type Command } from "../debian";

export const MONITORING = new Unpacked("monitoring", [
  "prometheus",
  "prometheus-alertmanager",
  "prometheus-mysqld-exporter",
]);

export type MonitoringProgram =
  | "prometheus"
  | "promtool"
  | "prometheus-alertmanager"
  | "amtool"
  | "prometheus-mysqld-exporter";

/** Downloads the packages unless they are cached. This takes about a minute. */
export const installMonitoring = (): Promise<void> => MONITORING.install();

/** Returns the command that runs a program with its packaged libraries. */
export const monitoringProgram = (name: MonitoringProgram): Command => MONITORING.program(`usr/bin/${name}`);
