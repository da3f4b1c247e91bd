/** The reconciler for the Secrets that hold the root, application and agent passwords. */
import { names } from "../../api/kinds/names";
import { LINK_USERNAME } from "../../api/kinds/reservedNames";
import { SECRETS } from "../cluster/secrets";
import type { Reconciler } from "../run/reconciler";
import { stuck, type Facts } from "../run/status/facts";
import { reconcileCredentials } from "./reconcile";

/** Its name is "accounts" because that is a released metric label value. */
export const credentialsReconciler: Reconciler = {
  name: "accounts",
  rights: [SECRETS],
  podsDependOnIt: true,
  reconcile: reconcileCredentials,
  conditions({ observed, members }) {
    const lacking = observed.secrets?.lacking;
    const isStuck = lacking !== undefined && members.all.some(({ member }) => !member);
    return isStuck ? [stuck("SecretIncomplete", lacking)] : [];
  },
  status: (facts) => ({
    linkAccount: linkAccountOf(facts),
    secrets: {
      app: names.appSecret(facts.cluster.metadata.name),
      root: names.rootSecret(facts.cluster.metadata.name),
      ca: names.caSecret(facts.cluster.metadata.name),
    },
  }),
};

/**
 * Agents that report a safety level create the account. It stays named while there is no primary, so that an
 * election never hands the members' own login to a replica cluster.
 */
function linkAccountOf({ cluster, members, initialised }: Facts): string | undefined {
  const agents = initialised ? [members.leader] : members.all.map(({ member }) => member);
  return agents.some((agent) => agent?.safetyLevel !== undefined)
    ? LINK_USERNAME
    : cluster.status?.linkAccount;
}
