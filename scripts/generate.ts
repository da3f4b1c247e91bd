/**
 * `npm run generate` writes:
 * - api/generated/ and docs/api.md, from crds/*.yaml and the time zone database;
 * - the RBAC rules in package.json and docs/rbac.md, from the permissions that the code declares;
 * - examples/monitoring/, from the alerts and dashboards in capabilities/monitoring/.
 * api/generated/generated.test.ts fails if any of them is out of date.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { load } from "js-yaml";
import { format } from "prettier";
import { CONTROLLER_PERMISSIONS } from "../capabilities/permissions";
import { ADMISSION_PERMISSIONS } from "../webhooks/common/source";
import { version } from "../package.json";
import { renderMonitoringExamples } from "./generate/monitoring";
import { updatePackageJsonRbac } from "./generate/packageRules";
import { renderRbacPage } from "./generate/rbac";
import { renderApiReference } from "./generate/reference";
import type { CrdManifest } from "./generate/schema";
import { renderTimeZonesJson } from "./generate/timeZones";
import { renderCrdTypes } from "./generate/types";

const ROOT = path.join(__dirname, "..");

/** Returns the expected text of each generated file, keyed by its path in the checkout. Writes nothing. */
export async function renderGeneratedFiles(): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>();
  const crds: CrdManifest[] = [];
  for (const file of readdirSync(path.join(ROOT, "crds"))
    .filter((name) => name.endsWith(".yaml"))
    .sort()) {
    const crd = load(readFileSync(path.join(ROOT, "crds", file), "utf8")) as CrdManifest;
    crds.push(crd);
    const text = renderCrdTypes(crd, `crds/${file}`);
    files.set(
      `api/generated/${file.replace(/yaml$/, "ts")}`,
      await format(text, { parser: "typescript", printWidth: 110 }),
    );
  }
  files.set("api/generated/time-zones.json", renderTimeZonesJson());
  files.set(
    "api/generated/version.ts",
    `// Generated from package.json by "make generate".\nexport const PORPOISE_VERSION = "${version}";\n`,
  );
  files.set("docs/api.md", renderApiReference(sortClusterFirst(crds)));
  const permissions = { controller: CONTROLLER_PERMISSIONS, admission: ADMISSION_PERMISSIONS };
  files.set("docs/rbac.md", renderRbacPage(permissions));
  files.set(
    "package.json",
    updatePackageJsonRbac(readFileSync(path.join(ROOT, "package.json"), "utf8"), permissions),
  );
  for (const [file, text] of renderMonitoringExamples()) files.set(file, text);
  return files;
}

/** Puts MySQLCluster first and keeps the other kinds in order. */
function sortClusterFirst(crds: readonly CrdManifest[]): readonly CrdManifest[] {
  const isCluster = ({ spec }: CrdManifest): boolean => spec.names.kind === "MySQLCluster";
  return [...crds.filter(isCluster), ...crds.filter((crd) => !isCluster(crd))];
}

async function main(): Promise<void> {
  for (const [file, text] of await renderGeneratedFiles()) {
    writeFileSync(path.join(ROOT, file), text);
    console.log(file);
  }
}

if (require.main === module) void main();
