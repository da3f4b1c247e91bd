/** Vitest runs the smallest file last: this one deletes the shared cluster. */
import { verifyClusterLifecycle } from "../support/lifecycle";
import { clusterTest } from "../support/sharedCluster";

clusterTest(
  "a deleted cluster is recreated on its retained volumes, then deleted completely",
  verifyClusterLifecycle,
);
