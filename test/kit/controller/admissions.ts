import * as capabilities from "../../../capabilities/index";
import type { CapabilityDefinition } from "../../../capabilities/capability";

/** The admission rules of every kind, as the capabilities register them. */
export const ADMISSION_RULES_BY_KIND = Object.assign(
  {},
  ...Object.values(capabilities).map(({ admissionHandlers }) => admissionHandlers),
) as Required<NonNullable<CapabilityDefinition["admissionHandlers"]>>;
