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
import { CONTROLLER_RIGHTS } from "../capabilities/rights";
import { ADMISSION_RIGHTS } from "../webhooks/common/source";
import { version } from "../package.json";
import { monitoringFiles } from "./generate/monitoring";
import { withRules } from "./generate/packageRules";
import { rbacPage } from "./generate/rbac";
import { referenceOf } from "./generate/reference";
import type { Crd } from "./generate/schema";
import { timeZones } from "./generate/timeZones";
import { typesOf } from "./generate/types";

const ROOT = path.join(__dirname, "..");

/** Returns the expected text of each generated file, keyed by its path in the checkout. Writes nothing. */
export async function generated(): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>();
  const crds: Crd[] = [];
  for (const file of readdirSync(path.join(ROOT, "crds"))
    .filter((name) => name.endsWith(".yaml"))
    .sort()) {
    const crd = load(readFileSync(path.join(ROOT, "crds", file), "utf8")) as Crd;
    crds.push(crd);
    const text = typesOf(crd, `crds/${file}`);
    files.set(
      `api/generated/${file.replace(/yaml$/, "ts")}`,
      await format(text, { parser: "typescript", printWidth: 110 }),
    );
  }
  files.set("api/generated/time-zones.json", timeZones());
  files.set(
    "api/generated/version.ts",
    `// Generated from package.json by "make generate".\nexport const PORPOISE_VERSION = "${version}";\n`,
  );
  files.set("docs/api.md", await format(referenceOf(inOrder(crds)), { parser: "markdown" }));
  const prose = { parser: "markdown", proseWrap: "always", printWidth: 110 } as const;
  const rights = { controller: CONTROLLER_RIGHTS, admission: ADMISSION_RIGHTS };
  files.set("docs/rbac.md", await format(rbacPage(rights), prose));
  files.set("package.json", withRules(readFileSync(path.join(ROOT, "package.json"), "utf8"), rights));
  for (const [file, text] of monitoringFiles()) files.set(file, text);
  return files;
}

/** Puts MySQLCluster first and keeps the other kinds in order. */
function inOrder(crds: readonly Crd[]): readonly Crd[] {
  const isCluster = ({ spec }: Crd): boolean => spec.names.kind === "MySQLCluster";
  return [...crds.filter(isCluster), ...crds.filter((crd) => !isCluster(crd))];
}

async function main(): Promise<void> {
  for (const [file, text] of await generated()) {
    writeFileSync(path.join(ROOT, file), text);
    console.log(file);
  }
}

if (require.main === module) void main();
