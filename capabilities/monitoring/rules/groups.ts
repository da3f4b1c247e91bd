/** Converts the rule definitions to the format of a Prometheus rules file. */
import { scoped, type Alert, type Recording, type Scope } from "./alert";
import { CLUSTER_ALERTS, CLUSTER_RECORDINGS } from "./clusters";
import { INSTALLATION_ALERTS } from "./installation";

export interface RuleGroup {
  readonly name: string;
  readonly rules: readonly (AlertRule | Recording)[];
}

interface AlertRule {
  readonly alert: string;
  readonly expr: string;
  readonly for: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

export const alertRule = (alert: Alert, scope?: Scope): AlertRule => ({
  alert: alert.name,
  expr: scoped(alert.expr, scope),
  for: alert.for,
  labels: { severity: alert.severity },
  annotations: { summary: alert.summary, description: alert.remedy, page: `docs/${alert.page}` },
});

export const recordingRule = ({ record, expr }: Recording, scope?: Scope): Recording => ({
  record,
  expr: scoped(expr, scope),
});

/** Without a scope, the rules cover every cluster that Prometheus scrapes. */
export const clusterGroups = (scope?: Scope): readonly RuleGroup[] => [
  { name: "porpoise-goals", rules: CLUSTER_RECORDINGS.map((one) => recordingRule(one, scope)) },
  {
    name: "porpoise-clusters",
    rules: CLUSTER_ALERTS.filter(({ isOfOne }) => !isOfOne || scope?.cluster !== undefined).map((one) =>
      alertRule(one, scope),
    ),
  },
];

/** Builds the rules for the controller and the admission webhooks. */
export const installationGroups = (): readonly RuleGroup[] => [
  { name: "porpoise-installation", rules: INSTALLATION_ALERTS.map((one) => alertRule(one)) },
];
