/** Validates `spec.monitoring`. The exporter does not start if it gets an unknown flag. */
import { EXPORTER_COLLECTORS } from "../../api/kinds/collectors";
import { rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { findClosestSpelling } from "../../api/mysql/suggestion";
import type { ClusterAdmissionChange } from "./rule";

/** The two processes in the exporter pod use these flags to find each other and the credentials. */
const RESERVED_EXPORTER_FLAGS =
  /^--(web\.(listen-address|telemetry-path|config\.file|systemd-socket)|config\.my-cnf|mysqld\.|tls\.)/;

export function validateMonitoring({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const { collectors = [], args = [], image } = next.spec.monitoring?.exporter ?? {};
  // A custom image may support more collectors.
  const unknown = image === undefined ? collectors.filter((one) => !EXPORTER_COLLECTORS.includes(one)) : [];
  const path = ["spec", "monitoring", "exporter"];
  return [
    ...unknown.map((one) => {
      const nearest = findClosestSpelling(one, EXPORTER_COLLECTORS);
      return rejectField([...path, "collectors"], "unknown to mysqld_exporter", {
        got: one,
        remedy: nearest === undefined ? "Remove it." : `Use ${nearest}.`,
      });
    }),
    ...args
      .filter((one) => RESERVED_EXPORTER_FLAGS.test(one))
      .map((one) =>
        rejectField([...path, "args"], "is managed by Porpoise", { got: one, remedy: "Remove it." }),
      ),
  ];
}
