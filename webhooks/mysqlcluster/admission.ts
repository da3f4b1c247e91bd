import { listAllowedNamespaces } from "../../api/kinds/allowedNamespaces";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { readPinnedMysqlRepository, COMPONENT_IMAGES } from "../../api/mysql/images";
import type { AdmissionHandlers } from "../common/admission";
import { listResourcesForCluster } from "../common/cluster";
import { warnGitOpsConflicts } from "../common/fieldManagers";
import { mergePolicyProblems, reviewClusterPolicy } from "../policy/review";
import { buildClusterMetadataDefaults } from "./defaults";
import { reviewClusterDeletion } from "./deletion";
import { readClusterAdmissionFacts } from "./facts";
import {
  protectAnnotations,
  validateApprovalRenewal,
  validateWriterRoleAnnotations,
} from "./protectedAnnotations";
import { reviewClusterChange } from "./validate";

/** Deletes the pods and volumes of a terminating namespace regardless, so nothing is left to protect. */
const NAMESPACE_CONTROLLER = "system:serviceaccount:kube-system:namespace-controller";

export const clusterAdmission: AdmissionHandlers = {
  guardsMetadata: true,
  buildDefaults: ({ metadata }, { previous }) => (previous ? {} : buildClusterMetadataDefaults(metadata)),
  annotate: (next, previous, user, reader) =>
    protectAnnotations(next as MySQLCluster, previous as MySQLCluster | undefined, user, reader),
  review: async (next, previous, reader, isDryRun = false) => {
    const [after, before] = [next as MySQLCluster, previous as MySQLCluster | undefined];
    const engine =
      process.env[COMPONENT_IMAGES.engine.envVariable] ?? readPinnedMysqlRepository(before ?? after);
    const mysqlImage = engine ?? COMPONENT_IMAGES.engine.defaultImage;
    const known = { isDryRun, now: new Date(), mysqlImage };
    const [facts, policy] = await Promise.all([
      readClusterAdmissionFacts(after, before, reader),
      reviewClusterPolicy(after, before, reader),
    ]);
    return mergePolicyProblems(policy, [
      ...validateWriterRoleAnnotations(after, before),
      ...validateApprovalRenewal(after, before, reader),
      ...warnGitOpsConflicts(after, before),
      ...reviewClusterChange(after, before, { ...facts, ...known }),
    ]);
  },
  reviewDeletion: async (object, reader, user) => {
    if (user === NAMESPACE_CONTROLLER) return [];
    const cluster = object as MySQLCluster;
    const namespaces = listAllowedNamespaces(cluster);
    const { items } = await listResourcesForCluster("MySQLBackup", cluster.metadata, { namespaces, reader });
    return reviewClusterDeletion(cluster, items.length);
  },
};
