/** Vitest runs the smallest file last: this one deletes the shared cluster. */
import { verifyClusterLifecycle } from "../lifecycle";
import { clusterTest } from "../sharedCluster";

clusterTest(
  "a deleted cluster is recreated on its retained volumes, then deleted completely",
  verifyClusterLifecycle,
);
