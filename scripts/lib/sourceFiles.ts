/** Lists the source files whose modification makes a build out of date. */
import { join } from "node:path";
import { listFilesRecursively } from "./listFiles";
import { CHECKOUT_ROOT } from "./directories";

const MODULE_SOURCES = [
  "pepr.ts",
  "kinds.ts",
  "package.json",
  "utils",
  "api",
  "lib",
  "webhooks",
  "capabilities",
  "crds",
];

/** The programs in a cluster's pods depend on these paths in addition to the module's sources. */
const POD_PROGRAM_SOURCES = ["agent", "workloads", "scripts/images", "examples/import.sed"];

const listFiles = (paths: readonly string[]): readonly string[] =>
  paths.flatMap((path) => listFilesRecursively(join(CHECKOUT_ROOT, path)));

export const listModuleSourceFiles = (): readonly string[] =>
  listFiles(MODULE_SOURCES).filter((file) => !file.endsWith(".test.ts"));

export const listPodProgramSourceFiles = (): readonly string[] => listFiles(POD_PROGRAM_SOURCES);
