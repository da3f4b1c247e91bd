/** Prometheus, Alertmanager and mysqld_exporter for tests. */
import { DebianPackageSet, type CommandPrefix } from "../debian";

export const MONITORING_PACKAGES = new DebianPackageSet("monitoring", [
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
export const installMonitoringPackages = (): Promise<void> => MONITORING_PACKAGES.install();

/** Returns the command that runs a program with its packaged libraries. */
export const buildMonitoringCommand = (name: MonitoringProgram): CommandPrefix =>
  MONITORING_PACKAGES.buildCommand(`usr/bin/${name}`);
