/** Bundles the console's web page, either into the plugin or at run time in a checkout. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { build } from "esbuild";
import type { PageFiles } from "./model/wire";

const FOLDER = join(__dirname, "page");

export async function bundledPage(): Promise<PageFiles> {
  const { outputFiles } = await build({
    entryPoints: [join(FOLDER, "main.tsx"), join(FOLDER, "style.css")],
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
    "index.html": { type: "text/html", text: await readFile(join(FOLDER, "index.html"), "utf8") },
    "main.js": { type: "text/javascript", text: texts.get("js") ?? "" },
    "style.css": { type: "text/css", text: texts.get("css") ?? "" },
  };
}

/** Returns the esbuild `define` option that embeds the page in the executable. */
export const pageDefinition = async (): Promise<Readonly<Record<string, string>>> => ({
  PORPOISE_CONSOLE_PAGE: JSON.stringify(JSON.stringify(await bundledPage())),
});
