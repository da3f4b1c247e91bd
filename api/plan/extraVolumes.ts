/** Additional volumes of each instance, for example for logs or temporary files. */
import type { DefaultedMySQLClusterSpec, MySQLClusterSpec } from "../kinds/mysqlcluster";

type Storage = Partial<DefaultedMySQLClusterSpec["storage"]>;
export type ExtraVolume = NonNullable<NonNullable<MySQLClusterSpec["storage"]>["extra"]>[number];

/** Sorts by name, so that reordering the list in the spec does not restart pods. */
export const listExtraVolumes = ({ extra = [] }: Storage = {}): readonly ExtraVolume[] =>
  [...extra].sort((a, b) => (a.name < b.name ? -1 : 1));

/** Returns the fields that affect the pod template. Omits an empty list, so that older pods still match. */
export function selectExtraVolumeMounts(storage: Storage | undefined): { readonly storage?: object } {
  const extra = listExtraVolumes(storage).map(({ name, mountPath }) => ({ name, mountPath }));
  return extra.length === 0 ? {} : { storage: { extra } };
}
