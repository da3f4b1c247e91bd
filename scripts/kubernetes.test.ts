/** Checks that the docs, the chart and the CRD validator agree on the oldest supported Kubernetes version. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { expect, test } from "vitest";
import { MIN_KUBERNETES_MINOR_VERSION } from "../cli/porpoise/quickstart/checks";

const read = (path: string): string => readFileSync(join(__dirname, "..", path), "utf8");

test.each([
  ["docs/install.md", /Kubernetes 1\.(\d+) or later/g],
  ["charts/porpoise/Chart.yaml", /kubeVersion: ">=1\.(\d+)\.0-0"/g],
  // test/installation/crdValidation.test.ts
  ["sandbox/go/schemas/oldest.mod", /k8s\.io\/apiextensions-apiserver v0\.(\d+)\.0/g],
])("%s names the oldest supported Kubernetes version", (path, pattern) => {
  const named = [...read(path).matchAll(pattern)].map(([, minor]) => Number(minor));
  expect(named).toEqual([MIN_KUBERNETES_MINOR_VERSION]);
});

/**
 * CEL's reserved words. The oldest supported Kubernetes accepts a field with such a name only in escaped
 * form, such as `__for__`. The newest accepts that form too.
 */
const RESERVED =
  /\.(as|break|const|continue|else|false|for|function|if|import|in|let|loop|namespace|null|package|return|true|var|void|while)\b/;

test.each(readdirSync(join(__dirname, "../crds")))(
  "no CEL rule in %s uses a reserved word as a field name",
  (file) => {
    const rules = [...read(`crds/${file}`).matchAll(/^\s*(?:- )?rule: (.*)$/gm)].map(([, rule]) => rule);
    expect(rules.filter((rule = "") => RESERVED.test(rule.replaceAll(/'[^']*'/g, "")))).toEqual([]);
  },
);

test.each(readdirSync(join(__dirname, "../crds")))(
  "no description in %s is split into extra keys by an unquoted comma",
  (file) => {
    const empty: string[] = [];
    JSON.stringify(load(read(`crds/${file}`)), (key, value: unknown) => {
      if (value === null) empty.push(key);
      return value;
    });
    expect(empty).toEqual([]);
  },
);
