/**
 * Checks that the pages, headings, links and source files cited in comments, messages and docs exist.
 *
 * A heading is cited as `page.md, Heading`. A capital letter after the comma marks the start of the heading.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, normalize, relative } from "node:path";
import { describe, expect, test } from "vitest";

const ROOT = join(__dirname, "../../..");
const SKIPPED = new Set([
  "node_modules",
  "dist",
  "out",
  ".git",
  ".sandbox",
  ".library",
  "testdata",
  "recorded",
  "generated",
]);
const TEXT = /\.(ts|c|go|cjs|mjs|js|md|ya?ml|sed|sh|txt)$|^Makefile$/;

const files = (folder: string): string[] =>
  readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return SKIPPED.has(entry.name) ? [] : files(path);
    return TEXT.test(entry.name) ? [path] : [];
  });

const all = files(".");
const self = relative(ROOT, __filename);
const pages = all.filter((path) => path.endsWith(".md"));
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

/** Code blocks are skipped, because # starts a comment there. */
const listHeadings = (page: string): string[] =>
  [
    ...read(page)
      .replace(/^```[\s\S]*?^```/gm, "")
      .matchAll(/^#+ +(.+)$/gm),
  ].map(([, heading = ""]) => heading.replace(/[`*]/g, "").trim());
const headings = new Map(pages.map((page) => [page, listHeadings(page)]));

/** Converts a heading to its anchor in the same way as GitHub. */
const toAnchor = (heading: string): string =>
  heading
    .replace(/\[([^\]]*)\]\([^)]*\)/g, "$1")
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, "")
    .replace(/\s/g, "-");

/** Returns a file as one line, without comment markers and external URLs. */
const readAsOneLine = (path: string): string =>
  read(path)
    .replace(/\n\s*(?:\*(?!\/)|\/\/|#(?!#* )) ?/g, " ")
    .replace(/\bhttps?:\/\/[^\s)"'`]+/g, "")
    .replace(/\s+/g, " ");

/** Returns the pages whose path equals or ends with the name. */
const findPages = (name: string): string[] => {
  const path = name.replace(/^(\.\.?\/)+/, "");
  return pages.filter((page) => page === path || page.endsWith(`/${path}`));
};

const startsWith = (text: string, heading: string): boolean =>
  text.startsWith(heading) && !/^[\w-]/.test(text.slice(heading.length));

function findBrokenCitations(path: string): string[] {
  return [...readAsOneLine(path).matchAll(/([\w./-]*\w\.md)\b(?:, "?([A-Z].{0,80}))?/g)].flatMap(
    ([, name = "", text]) => {
      const meant = findPages(name);
      if (meant.length === 0) return [`${name}: no such page`];
      const known = meant.flatMap((page) => headings.get(page) ?? []);
      if (text === undefined || known.some((heading) => startsWith(text.replace(/[`*]/g, ""), heading)))
        return [];
      return [`${name}, ${text}: no such heading`];
    },
  );
}

function findBrokenLinks(page: string): string[] {
  const text = read(page).replace(/^```[\s\S]*?^```/gm, "");
  return [...text.matchAll(/\]\((?!\w+:)([^)\s#]*)(?:#([^)\s]*))?\)/g)].flatMap(
    ([link, target = "", anchor]) => {
      const path = target === "" ? page : normalize(join(dirname(page), target));
      if (!existsSync(join(ROOT, path))) return [`${link}: no such file`];
      const known = headings.get(path)?.map(toAnchor);
      return anchor === undefined || known === undefined || known.includes(anchor)
        ? []
        : [`${link}: no such heading`];
    },
  );
}

describe("cited pages and headings exist", () => {
  test("the check resolves page names and anchors", () => {
    expect(findPages("docs/design/protocol.md")).toEqual(["docs/design/protocol.md"]);
    expect(findPages("protocol.md")).toEqual(["docs/design/protocol.md"]);
    expect(findPages("nowhere.md")).toEqual([]);
    expect(headings.get("docs/design/protocol.md")).toContain("Fencing");
    expect(toAnchor("What `spec.config` takes: *all*")).toBe("what-specconfig-takes-all");
  });

  test("in comments, messages and docs", () => {
    const others = all.filter((path) => path !== self);
    expect(others.flatMap((path) => findBrokenCitations(path).map((wrong) => `${path}: ${wrong}`))).toEqual(
      [],
    );
  });

  test("in links", () => {
    expect(pages.flatMap((page) => findBrokenLinks(page).map((dead) => `${page}: ${dead}`))).toEqual([]);
  });
});

test("the README links to every page of the manual", () => {
  const manual = pages.filter((page) => dirname(page) === "docs");
  expect(manual.filter((page) => !read("README.md").includes(`](${page})`))).toEqual([]);
});

test("source files named in the contributor docs exist", () => {
  const own = pages.filter((page) =>
    /^(CONTRIBUTING\.md|docs\/(design|adr)\/|docs\/testing\.md|test\/README\.md)/.test(page),
  );
  const gone = own.flatMap((page) =>
    [...read(page).matchAll(/`([\w.-]+(?:\/[\w.-]+)*\.(?:ts|c|go|cjs))`/g)].flatMap(([, name = ""]) =>
      all.some((path) => path === name || path.endsWith(`/${name}`)) ? [] : [`${page}: ${name}`],
    ),
  );
  expect(gone).toEqual([]);
});

test("the links of the alerts resolve", () => {
  const links = [...read("examples/monitoring/rules.yaml").matchAll(/(docs\/[\w-]+\.md)#([\w-]+)/g)];
  expect(links.length).toBeGreaterThan(0);
  const broken = links.filter(
    ([, page = "", anchor = ""]) => !headings.get(page)?.map(toAnchor).includes(anchor),
  );
  expect(broken.map(([link]) => link)).toEqual([]);
});
