/** Marks each `ensure: absent`, so that the controller sees one that was undone while it was down (docs/adr/0143). */
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLUser } from "../../api/kinds/mysqluser";
import type { AdmissionHandlers } from "../common/admission";

const isAbsent = ({ spec }: Partial<MySQLUser>): boolean => spec?.ensure === "absent";

/** A new object keeps its mark, because it may be restored together with its Secret. */
export const withWithdrawalMark = (handlers: AdmissionHandlers): AdmissionHandlers => ({
  ...handlers,
  guardsMetadata: true,
  buildDefaults(object, request) {
    const defaults = handlers.buildDefaults(object, request);
    const previous = request.previous as MySQLUser | undefined;
    if (!previous) return defaults;
    const { resourceVersion, annotations: stored } = previous.metadata;
    const mark =
      isAbsent(object as MySQLUser) && !isAbsent(previous) ? resourceVersion : stored?.[ANNOTATION.withdrawn];
    const { [ANNOTATION.withdrawn]: submitted, ...others } = defaults.annotations ?? {};
    if (mark === submitted) return defaults;
    return {
      ...defaults,
      annotations: { ...others, ...(mark !== undefined && { [ANNOTATION.withdrawn]: mark }) },
    };
  },
});
