/** The reconciler for the Secrets that hold the root, application and agent passwords. */
import { resourceNames } from "../../../api/kinds/names";
import { LINK_USERNAME } from "../../../api/kinds/reservedNames";
import { SECRET_PERMISSION } from "../../core/cluster/secrets/secrets";
import type { Reconciler } from "../../core/reconciler/reconciler";
import { stalledCondition, type ClusterStatusContext } from "../../core/reconciler/statusFacts";
import { reconcileCredentials } from "./reconcile";

/** Its name is "accounts" because that is a released metric label value. */
export const credentialsReconciler: Reconciler = {
  name: "accounts",
  permissions: [SECRET_PERMISSION],
  podsDependOnIt: true,
  reconcile: reconcileCredentials,
  conditions({ observed }) {
    const missingKeys = observed.secretProblems?.missingKeys;
    return missingKeys === undefined ? [] : [stalledCondition("SecretIncomplete", missingKeys)];
  },
  status: (facts) => ({
    linkAccount: getLinkAccount(facts),
    secrets: {
      app: resourceNames.appSecret(facts.cluster.metadata.name),
      root: resourceNames.rootSecret(facts.cluster.metadata.name),
      ca: resourceNames.caSecret(facts.cluster.metadata.name),
    },
  }),
};

/** The agents create the account. It stays named while none of them responds. */
function getLinkAccount({ cluster, members, initialised }: ClusterStatusContext): string | undefined {
  const agents = initialised ? [members.leader] : members.all.map(({ member }) => member);
  return agents.some((agent) => agent !== undefined) ? LINK_USERNAME : cluster.status?.linkAccount;
}
