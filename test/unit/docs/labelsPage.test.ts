/** docs/labels.md must list exactly the labels and annotations that the code uses. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";

const ROOT = join(__dirname, "../../..");
const FOLDERS = [
  "api",
  "agent",
  "capabilities",
  "cli/install",
  "lib",
  "scripts",
  "utils",
  "webhooks",
  "workloads",
];
/** The pattern excludes the API version, porpoise.dev/v1. */
const KEY = /\bporpoise\.dev\/[a-z][a-z-]+\b/g;

const extractKeys = (text: string): readonly string[] => [...text.matchAll(KEY)].map(([key]) => key);
const sources = FOLDERS.flatMap((folder) =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts") && !path.endsWith(".test.ts"))
    // These scripts label container images, not Kubernetes objects.
    .filter((path) => !join(folder, path).startsWith("scripts/images/"))
    .map((path) => readFileSync(join(ROOT, folder, path), "utf8")),
);
const page = readFileSync(join(ROOT, "docs/labels.md"), "utf8");

test("the labels page documents exactly the labels and annotations in use", () => {
  const used = new Set(sources.flatMap(extractKeys));
  const declared = Object.values({ ...LABEL, ...ANNOTATION }).filter((key) =>
    key.startsWith("porpoise.dev/"),
  );
  expect([...used]).toEqual(expect.arrayContaining(declared));
  expect([...new Set(extractKeys(page))].sort()).toEqual([...used].sort());
});
