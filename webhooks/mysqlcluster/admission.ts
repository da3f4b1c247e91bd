/** Admission handlers for MySQLCluster. */
import { admittedBy } from "../../api/kinds/allowedNamespaces";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { keptEngine, PART_IMAGES } from "../../api/mysql/images";
import type { Admission } from "../common/admission";
import { readAbout } from "../common/cluster";
import { adviseManagers } from "../common/managers";
import { metadataDefaults } from "./defaults";
import { validateDeletion } from "./deletion";
import { readFacts } from "./facts";
import { protectAnnotations, validateSiteRole } from "./protectedAnnotations";
import { reviewChange } from "./validate";

export const admission: Admission = {
  guardsMetadata: true,
  defaults: ({ metadata }, { previous }) => (previous ? {} : metadataDefaults(metadata)),
  annotate: (next, previous, user, reader) =>
    protectAnnotations(next as MySQLCluster, previous as MySQLCluster | undefined, user, reader),
  review: async (next, previous, reader, isDryRun = false) => {
    const [after, before] = [next as MySQLCluster, previous as MySQLCluster | undefined];
    const engine = process.env[PART_IMAGES.engine.variable] ?? keptEngine(before ?? after);
    const mysqlImage = engine ?? PART_IMAGES.engine.standard;
    const known = { isDryRun, now: new Date(), mysqlImage };
    const facts = { ...(await readFacts(after, before, reader)), ...known };
    const problems = reviewChange(after, before, facts);
    return [...validateSiteRole(after, before), ...adviseManagers(after, before), ...problems];
  },
  reviewDeletion: async (object, reader) => {
    const cluster = object as MySQLCluster;
    const namespaces = admittedBy(cluster);
    const { found } = await readAbout("MySQLBackup", cluster.metadata, { namespaces, reader });
    return validateDeletion(cluster, found.length);
  },
};
