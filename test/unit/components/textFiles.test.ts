/** The plugin reads files as Windows editors save them, and names a file that it cannot decode. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { parseKubeconfig } from "../../../cli/plugin/kubeconfig/file";
import { readMigrationManifest } from "../../../cli/plugin/preflight/checkCluster";

const folder = mkdtempSync(join(tmpdir(), "porpoise-text-"));
const file = join(folder, "input.yaml");
afterAll(() => rmSync(folder, { recursive: true }));

describe.each([
  {
    kind: "kubeconfig",
    text: "kind: Config\ncurrent-context: café\n",
    read: () => parseKubeconfig(file, readFileSync(file)).currentContext,
  },
  {
    kind: "manifest",
    text: "kind: MySQLCluster\nmetadata: { name: shop }\nspec: { replicaOf: { endpoints: [{ host: café }] } }\n",
    read: () => readMigrationManifest(file).spec.replicaOf?.endpoints?.[0]?.host,
  },
])("a $kind", ({ text, read }) => {
  const windows = `\ufeff${text.replaceAll("\n", "\r\n")}`;

  test.each([
    ["UTF-8", Buffer.from(windows)],
    ["UTF-16", Buffer.from(windows, "utf16le")],
    ["big-endian UTF-16", Buffer.from(windows, "utf16le").swap16()],
  ])("is read in %s with a byte order mark and CRLF", (_, bytes) => {
    writeFileSync(file, bytes);
    expect(read()).toBe("café");
  });

  test.each(["latin1", "utf16le"] as const)("is rejected in %s without a byte order mark", (encoding) => {
    writeFileSync(file, text, encoding);
    expect(read).toThrow(/input\.yaml.* is neither UTF-8 nor UTF-16 with a byte order mark/);
  });
});
