import { existsSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { copyFile, readFile, writeFile } from "node:fs/promises";
import { build, type BuildOptions, type Plugin } from "esbuild";
import { withoutTables } from "./standalone";

/** Bundles what runs inside the MySQL pod: one file each, no node_modules beside it. */

const ROOT = join(__dirname, "..");

/** Source → bundle, relative to the checkout. */
export const ENTRIES = {
  "agent/main.ts": "dist/agent/agent.js",
  "agent/supervisor/main.ts": "dist/agent/supervisor.js",
  "images/install.ts": "dist/agent/install.js",
  "backup/main.ts": "dist/agent/backup.js",
  "metrics/main.ts": "dist/agent/metrics.js",
  "proxy/main.ts": "dist/agent/guide.js",
} as const;

/**
 * What makes dumps of other servers fit a cluster: for people (docs/dumps.md), and for the Job that loads
 * them.
 */
const FILTER = "examples/import.sed";

type Form = Pick<BuildOptions, "plugins" | "minify" | "define" | "keepNames">;

/** V8 keeps the source in memory, at two bytes a character if one needs them. esbuild leaves some as they are. */
const inAscii: Plugin = {
  name: "in ASCII",
  setup(made) {
    const { absWorkingDir = "", outfile = "" } = made.initialOptions;
    const file = resolve(absWorkingDir, outfile);
    const escaped = (one: string): string => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`;
    made.onEnd(async ({ errors }) => {
      if (errors.length > 0) return;
      await writeFile(file, (await readFile(file, "utf8")).replace(/[\u0080-\uffff]/g, escaped));
    });
  },
};

/** Express knows 2,500 types of content, and mysql2 the authorities of a cloud's databases. */
const withoutLists: Plugin = {
  name: "without lists",
  setup({ onLoad }) {
    const types = { "application/json": { charset: "UTF-8" }, "text/plain": {} };
    onLoad({ filter: /mime-db\/db\.json$/ }, () => ({ contents: JSON.stringify(types), loader: "json" }));
    onLoad({ filter: /node_modules\/aws-ssl-profiles\// }, () => ({ contents: "", loader: "js" }));
  },
};

/** Programs that travel in ConfigMaps are as small as they can be; the agent, in memory. */
const FORMS: Readonly<Record<string, Form>> = {
  "agent/main.ts": { plugins: [withoutTables, withoutLists, inAscii], keepNames: false },
  "backup/main.ts": { minify: true },
  "proxy/main.ts": { minify: true, plugins: [withoutTables] },
};

/** Writes every bundle; returns the sources that do not exist. @throws on a bundle that does not build. */
export async function bundle(): Promise<string[]> {
  const missing: string[] = [];
  for (const [source, target] of Object.entries(ENTRIES)) {
    if (!existsSync(join(ROOT, source))) {
      missing.push(source);
      continue;
    }
    await bundleOne(ROOT, source, target, FORMS[source]);
  }
  await copyFile(join(ROOT, FILTER), join(ROOT, "dist/agent", basename(FILTER)));
  return missing;
}

/** Bundles `source` of the checkout `root` into the file `target`. @throws on one that does not build. */
export async function bundleOne(
  root: string,
  source: string,
  target: string,
  form: Form = {},
): Promise<void> {
  await build({
    absWorkingDir: root,
    entryPoints: [source],
    outfile: target,
    bundle: true,
    platform: "node",
    target: "node24",
    format: "cjs",
    // No map: not minified, the bundle is readable as it is, and a map would stay in every agent's memory.
    keepNames: true,
    logLevel: "warning",
    legalComments: "none",
    ...form,
  });
}

if (require.main === module) {
  void bundle().then((missing) => {
    for (const source of missing) console.error(`not there yet: ${source}`);
    process.exitCode = missing.length > 0 ? 1 : 0;
  });
}
