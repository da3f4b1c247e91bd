/** Finds the integration tests of one feature, for `make test-feature`. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";

const FEATURES = [
  "accounts",
  "backup",
  "tls",
  "encryption",
  "scaling",
  "failover",
  "updates",
  "network",
  "monitoring",
  "operations",
  "disasterRecovery",
  "migration",
  "plugin",
  "core",
];

/** The Vitest projects whose folder has one subfolder per feature, fastest first. */
const PROJECTS = [
  { project: "process", folder: "test/process" },
  { project: "process-long", folder: "test/process/long" },
  { project: "e2e", folder: "test/e2e" },
  { project: "e2e-long", folder: "test/e2e/long" },
  { project: "changes", folder: "test/e2e/changes" },
] as const;

interface FeatureTestFolder {
  readonly project: (typeof PROJECTS)[number]["project"];
  readonly folder: string;
}

/**
 * Leaves out the projects in which the feature has no tests, because an empty run counts as a failure.
 * @throws Error if the feature is unknown or has no tests at all.
 */
export function findFeatureTestFolders(
  feature: string,
  exists = (folder: string): boolean => existsSync(join(CHECKOUT_ROOT, folder)),
): readonly FeatureTestFolder[] {
  if (!FEATURES.includes(feature))
    throw new Error(`FEATURE must be one of ${FEATURES.join(", ")}; got "${feature}"`);
  const folders = PROJECTS.map(({ project, folder }) => ({
    project,
    folder: `${folder}/${feature}/`,
  })).filter(({ folder }) => exists(folder));
  if (folders.length === 0) throw new Error(`the feature ${feature} has no process or end-to-end tests`);
  return folders;
}
