import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { MYSQLUSER_KIND } from "../../api/kinds/mysqluser";
import { getClusterKeyForObject } from "../../lib/kube/watchEvents";
import { databaseAdmission, validateDatabase } from "../../webhooks/mysqldatabase/admission";
import { userAdmission, validateUser } from "../../webhooks/mysqluser/admission";
import { withWithdrawalMark } from "../../webhooks/mysqluser/withdrawal";
import type { CapabilityDefinition } from "../capability";
import { getRecordClusterKey } from "../core/records/openRecords";
import { credentialsReconciler } from "./credentials/reconciler";
import { AccountController } from "./users/accountController";
import { createAccountAccessReconciler } from "./users/reconciler";
import type { AccountResource } from "./users/resources";
import { watchOwned, type Watch } from "../watching";

export const accountsCapability: CapabilityDefinition = {
  name: "accounts",
  description: "Manages MySQL users, databases and the Secrets with their passwords",
  admissionHandlers: { MySQLUser: withWithdrawalMark(userAdmission), MySQLDatabase: databaseAdmission },
  setUp({ kube, agents, log, settings, now, clusters, enqueue }) {
    const validators = { user: validateUser, database: validateDatabase };
    // Users and databases have their own queue, so that thousands of them cannot delay a cluster's reconcile.
    const accounts = new AccountController({
      kube,
      agents,
      log,
      settings,
      now,
      validators,
      readCluster: clusters.read,
      enqueueCluster: enqueue,
    });
    return {
      watches: [
        watchOwned("v1", "Secret"),
        // MySQLUser, MySQLDatabase, and the Secrets that belong to a MySQLUser.
        ...[...accounts.kinds, accounts.secretsQuery].map((query): Watch => ({
          query,
          onListed: (object) => accounts.onChanged(object),
          onChanged(object, enqueueCluster) {
            accounts.onChanged(object);
            if (object.kind !== MYSQLUSER_KIND) return;
            const { labels, annotations } = object.metadata;
            // Restores, schema checks and monitoring wait for MySQLUsers that have the cluster's label.
            if (labels?.[LABEL.cluster] !== undefined) enqueueCluster(getClusterKeyForObject(object));
            // A rotate operation waits for the MySQLUsers that it has annotated.
            if (annotations?.[ANNOTATION.rotate] === undefined) return;
            const cluster = getRecordClusterKey(object as AccountResource);
            if (clusters.allowsNamespace(cluster, object.metadata.namespace ?? "")) enqueueCluster(cluster);
          },
          onDeleted: (object) => accounts.onDeleted(object),
        })),
      ],
      reconcilers: [credentialsReconciler, createAccountAccessReconciler(accounts.clusterRegistry)],
      gauges: { failedAccounts: (cluster) => accounts.listFailed(cluster) },
      backgroundReconcilers: [{ resync: () => accounts.sweep(), stop: () => accounts.stop() }],
    };
  },
};
