/** Bundles the console's web page, either into the plugin or at run time in a checkout. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { build } from "esbuild";
import type { ConsolePageFiles } from "./model/wire";

const PAGE_DIRECTORY = join(__dirname, "page");

export async function bundleConsolePage(): Promise<ConsolePageFiles> {
  const { outputFiles } = await build({
    entryPoints: [join(PAGE_DIRECTORY, "main.tsx"), join(PAGE_DIRECTORY, "style.css")],
    outdir: "page",
    write: false,
    bundle: true,
    minify: true,
    format: "esm",
    target: "es2022",
    legalComments: "none",
    jsx: "automatic",
    jsxImportSource: "preact",
    logLevel: "warning",
  });
  const texts = new Map(outputFiles.map(({ path, text }) => [path.replace(/.*\./, ""), text]));
  return {
    "index.html": { type: "text/html", text: await readFile(join(PAGE_DIRECTORY, "index.html"), "utf8") },
    "main.js": { type: "text/javascript", text: texts.get("js") ?? "" },
    "style.css": { type: "text/css", text: texts.get("css") ?? "" },
  };
}

/** Returns the esbuild `define` option that embeds the page in the executable. */
export const buildConsolePageDefine = async (): Promise<Readonly<Record<string, string>>> => ({
  PORPOISE_CONSOLE_PAGE: JSON.stringify(JSON.stringify(await bundleConsolePage())),
});
