/**
 * Generates examples/monitoring/: rules and dashboards for users who install them without the controller
 * (docs/monitoring.md).
 */
import { dump } from "js-yaml";
import { CLUSTER } from "../../capabilities/monitoring/dashboards/cluster";
import { CONTROLLER_DASHBOARD } from "../../capabilities/monitoring/dashboards/controller";
import { FLEET } from "../../capabilities/monitoring/dashboards/fleet";
import { grafanaOf } from "../../capabilities/monitoring/dashboards/grafana";
import { MYSQL } from "../../capabilities/monitoring/dashboards/mysql";
import { FOUND_BY } from "../../capabilities/monitoring/dashboard";
import { OPERATOR } from "../../capabilities/monitoring/prometheus";
import { clusterGroups, installationGroups } from "../../capabilities/monitoring/rules/groups";
import { CONTROLLER } from "../../api/kinds/names";

const FOLDER = "examples/monitoring";
const DASHBOARDS = { fleet: FLEET, cluster: CLUSTER, mysql: MYSQL, controller: CONTROLLER_DASHBOARD };

const MADE = "# Made by `npm run generate` from capabilities/monitoring/.";
const yaml = (...objects: readonly object[]): string =>
  `${MADE}\n${objects.map((one) => dump(one, { lineWidth: -1, noRefs: true })).join("---\n")}`;
const json = (value: object): string => `${JSON.stringify(value, undefined, 2)}\n`;

export function monitoringFiles(): ReadonlyMap<string, string> {
  return new Map([
    [`${FOLDER}/rules.yaml`, yaml({ groups: [...clusterGroups(), ...installationGroups()] })],
    [`${FOLDER}/installation.yaml`, yaml(...installation())],
    ...Object.entries(DASHBOARDS).map(([name, dashboard]): [string, string] => [
      `${FOLDER}/dashboards/${name}.json`,
      json(grafanaOf(dashboard)),
    ]),
  ]);
}

/** Builds the Prometheus Operator objects that do not belong to a single cluster. */
function installation(): object[] {
  const metadata = { name: "porpoise", namespace: CONTROLLER.namespace };
  const apps = { key: "app", operator: "In", values: [CONTROLLER.app, "pepr-porpoise"] };
  const { fleet, controller } = DASHBOARDS;
  const data = Object.fromEntries(
    Object.entries({ fleet, controller }).map(([name, one]) => [
      `porpoise-${name}.json`,
      JSON.stringify(grafanaOf(one)),
    ]),
  );
  return [
    {
      ...{ apiVersion: OPERATOR, kind: "PodMonitor", metadata },
      spec: {
        selector: { matchExpressions: [apps] },
        podMetricsEndpoints: [{ port: "metrics", honorLabels: true }],
      },
    },
    { ...{ apiVersion: OPERATOR, kind: "PrometheusRule", metadata }, spec: { groups: installationGroups() } },
    {
      ...{ apiVersion: "v1", kind: "ConfigMap" },
      metadata: { ...metadata, name: "porpoise-dashboards", labels: FOUND_BY },
      data,
    },
  ];
}
