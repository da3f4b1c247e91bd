/** Turns a capability's definition into a Pepr capability with its admission bindings. */
import { Capability } from "pepr";
import { MySQLClusterKind, type PorpoiseKindName } from "../../../kinds";
import { bindAdmission, bindClusterScaleAdmission } from "../../../webhooks";
import type { CapabilityDefinition } from "../../capability";

/** `pepr build` executes the module to collect its bindings. */
export const isPeprBuild = (): boolean => process.env["PEPR_MODE"] === "build";

export function createPeprCapability({
  name,
  description,
  admissionHandlers = {},
}: CapabilityDefinition): Capability {
  const capability = new Capability({ name, description });
  for (const [kind, rules] of Object.entries(admissionHandlers))
    bindAdmission(capability, kind as PorpoiseKindName, rules);
  if (admissionHandlers.MySQLCluster) bindClusterScaleAdmission(capability, isPeprBuild());
  // Pepr generates the controller's Deployment only if the module has a watch binding. At run time the binding
  // must not exist, because Pepr's watches have no memory limit (ADR 0003).
  if (isPeprBuild() && admissionHandlers.MySQLCluster)
    capability
      .When(MySQLClusterKind)
      .IsCreatedOrUpdated()
      .Reconcile(() => undefined);
  return capability;
}
