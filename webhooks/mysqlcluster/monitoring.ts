/** Validates `spec.monitoring`. The exporter does not start if it gets an unknown flag. */
import { COLLECTORS } from "../../api/kinds/collectors";
import { refuse, type Problem } from "../../api/kinds/problem";
import { nearestOf } from "../../api/mysql/suggestion";
import type { Change } from "./rule";

/** The two processes in the exporter pod use these flags to find each other and the credentials. */
const OURS =
  /^--(web\.(listen-address|telemetry-path|config\.file|systemd-socket)|config\.my-cnf|mysqld\.|tls\.)/;

export function validateMonitoring({ next }: Change): Problem[] {
  const { collectors = [], args = [], image } = next.spec.monitoring?.exporter ?? {};
  // A custom image may support more collectors.
  const unknown = image === undefined ? collectors.filter((one) => !COLLECTORS.includes(one)) : [];
  const path = ["spec", "monitoring", "exporter"];
  return [
    ...unknown.map((one) => {
      const nearest = nearestOf(one, COLLECTORS);
      return refuse([...path, "collectors"], "unknown to mysqld_exporter", {
        got: one,
        remedy: nearest === undefined ? "Remove it." : `Use ${nearest}.`,
      });
    }),
    ...args
      .filter((one) => OURS.test(one))
      .map((one) => refuse([...path, "args"], "is managed by Porpoise", { got: one, remedy: "Remove it." })),
  ];
}
