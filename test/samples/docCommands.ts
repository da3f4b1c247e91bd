/** Extracts commands from documentation pages, for the tests that run them. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

const DOCS = join(__dirname, "..", "..", "docs");

/** Returns the lines of the shell block that follows `<!-- mark -->`. Throws if there is none. */
export function readDocCommands(mark: string, page = "install.md"): string[] {
  const text = readFileSync(join(DOCS, page), "utf8");
  const block = new RegExp(`<!-- ${mark} -->\\s+\`\`\`sh\\n([\\s\\S]+?)\`\`\``).exec(text)?.[1] ?? "";
  const lines = block.split("\n").filter((line) => line !== "");
  if (lines.length === 0) throw new Error(`docs/${page} has no block ${mark}`);
  return lines;
}

export interface DocCodeBlock {
  readonly language: string;
  readonly text: string;
}

/** Returns all code blocks of the page in order. */
export function readDocCodeBlocks(page: string): readonly DocCodeBlock[] {
  const text = readFileSync(join(DOCS, page), "utf8");
  return [...text.matchAll(/^```(\w*)\n([\s\S]*?)^```/gm)].map(([, language = "", block = ""]) => ({
    language,
    text: block,
  }));
}

/**
 * Returns what a user would type: all of an `sh` block, or the `$` lines of a `console` block with their
 * continuation lines.
 */
export function extractShellCommands({ language, text }: DocCodeBlock): string | undefined {
  if (language === "sh") return text;
  if (language !== "console") return undefined;
  const lines = text.split("\n");
  const commands = lines.filter(
    (line, at) =>
      line.startsWith("$ ") || (at > 0 && /\\$|\{$/.test(lines[at - 1] ?? "") && line.startsWith("  ")),
  );
  return commands.map((line) => line.replace(/^\$ /, "")).join("\n");
}
