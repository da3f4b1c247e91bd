import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import {
  BUNDLE_CHUNKS_FOLDER,
  buildBundleConfigMap,
  listBundleChunks,
  buildUnpackCommand,
} from "../../api/wire/packages";
import { packBundlesForConfigMaps } from "./packages";
import type { PackedBundles } from "../../cli/install/moduleDelivery";

let dir = "";
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), "porpoise-packages-"))));
afterEach(() => rmSync(dir, { recursive: true }));

const files = { "agent.js": Buffer.from("run()\n"), "library.so": Buffer.from([0, 10, 255, 0]) };

/** Lays out the ConfigMaps as the kubelet would mount them, and runs the init container's command. */
function unpack(all: PackedBundles, withNode = false) {
  const [from, to] = [join(dir, "packages"), join(dir, "bin")];
  [from, to].forEach((folder) => mkdirSync(folder, { recursive: true }));
  listBundleChunks(all).forEach(({ file }, at) =>
    writeFileSync(join(from, file), Buffer.from(all.contents[at] ?? "", "base64")),
  );
  const [, ...args] = buildUnpackCommand(to, [all], { withNode }).map((arg) =>
    arg === BUNDLE_CHUNKS_FOLDER ? from : arg,
  );
  return { ...spawnSync(process.execPath, args, { encoding: "utf8" }), to };
}

test("a package that spans several ConfigMaps unpacks to identical, executable files", () => {
  const all = packBundlesForConfigMaps("agent", files, 20);
  expect(all.pieces).toBeGreaterThan(2);
  const { to, stderr } = unpack(all);
  expect(stderr).toBe("");
  expect(readdirSync(to).sort()).toEqual(["agent.js", "library.so"]);
  for (const [file, content] of Object.entries(files)) expect(readFileSync(join(to, file))).toEqual(content);
  expect(statSync(join(to, "library.so")).mode & 0o777).toBe(0o755);
});

test("unpacking also copies the image's Node.js binary when requested", () => {
  const { to } = unpack(packBundlesForConfigMaps("agent", files), true);
  expect(readFileSync(join(to, "node")).equals(readFileSync(process.execPath))).toBe(true);
});

test("unpacking rejects a modified ConfigMap and writes no files", () => {
  const all = packBundlesForConfigMaps("agent", files);
  const other = packBundlesForConfigMaps("agent", { ...files, "agent.js": Buffer.from("steal()\n") });
  const { to, status, stderr } = unpack({ ...all, contents: other.contents });
  expect(status).not.toBe(0);
  expect(stderr).toContain(`package agent is not as it was made: its SHA-256 is ${other.digest}`);
  expect(readdirSync(to)).toEqual([]);
});

test("a package's ConfigMap names change only when its content changes", () => {
  const names = (content: string) =>
    listBundleChunks(packBundlesForConfigMaps("agent", { a: Buffer.from(content) })).map(
      ({ configMap }) => configMap,
    );
  expect(names("1")).toEqual(names("1"));
  expect(names("1")).not.toEqual(names("2"));
  expect(listBundleChunks({ name: "backup", digest: "ab".repeat(32), pieces: 2 })).toEqual([
    { configMap: "porpoise-backup-abababababababab-0", file: "backup-0" },
    { configMap: "porpoise-backup-abababababababab-1", file: "backup-1" },
  ]);
});

test("a package's ConfigMaps are immutable and labelled", () => {
  const [piece] = listBundleChunks({ name: "agent", digest: "ab".repeat(32), pieces: 1 });
  if (!piece) throw new Error("the package has no ConfigMap");
  expect(buildBundleConfigMap(piece, { data: "eA==", namespace: "retail" })).toEqual({
    apiVersion: "v1",
    kind: "ConfigMap",
    immutable: true,
    binaryData: { "agent-0": "eA==" },
    metadata: {
      name: "porpoise-agent-abababababababab",
      namespace: "retail",
      labels: { "app.kubernetes.io/managed-by": "porpoise", "porpoise.dev/package": "agent" },
    },
  });
});
