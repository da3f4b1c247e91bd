/** Tests `sandbox/main.ts save` against a cache in which a small image stands in for the MySQL image. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { packImageLayer, writeOciLayout } from "../scripts/images/oci";
import { CHECKOUT_ROOT } from "../scripts/lib/directories";
import { LOCAL_IMAGE_NAMES } from "../scripts/images/names";
import { testOnLinux } from "../test/kit/platform";
import { getImageCacheDir, saveMysqlImage } from "../scripts/images/cache";

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "porpoise-save-"));
  vi.stubEnv("PORPOISE_CACHE", join(dir, "cache"));
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  rmSync(dir, { recursive: true, force: true });
});

const sha256 = (content: Buffer): string => `sha256:${createHash("sha256").update(content).digest("hex")}`;

testOnLinux("it runs GNU tar")(
  "saving the MySQL image writes a complete OCI archive and warns about an untested patch release",
  async () => {
    const image = getImageCacheDir("mysql");
    mkdirSync(join(dir, "root"), { recursive: true });
    writeFileSync(join(dir, "root", "mysqld"), "an engine");
    const layer = await packImageLayer(join(dir, "root"), join(image, "layer.tar"));
    const ship = { layers: [layer] };
    const say = vi.spyOn(console, "log").mockReturnValue();
    const file = join(dir, "mysql.tar");
    for (const version of ["9.7.5", "9.7.4"]) {
      const labels = { "porpoise.dev/mysql-version": version };
      await writeOciLayout(join(image, "oci"), { name: LOCAL_IMAGE_NAMES.mysql, labels }, ship);
      await saveMysqlImage(file);
    }
    const printed = say.mock.calls.map(([line]) => String(line));
    expect(printed).toEqual([
      expect.stringContaining("Debian has MySQL 9.7.5 now; this release was tested with 9.7.4."),
    ]);
    const [unpacked, of] = [
      join(dir, "unpacked"),
      (name: string) => readFileSync(join(dir, "unpacked", name)),
    ];
    mkdirSync(unpacked);
    expect(spawnSync("tar", ["-C", unpacked, "-xf", file]).status).toBe(0);
    const blob = (digest: string) => of(`blobs/sha256/${digest.slice("sha256:".length)}`);
    const { manifests } = JSON.parse(of("index.json").toString()) as { manifests: { digest: string }[] };
    expect(manifests).toHaveLength(1);
    const digest = manifests[0]?.digest ?? "";
    expect(sha256(blob(digest))).toBe(digest);
    const manifest = JSON.parse(blob(digest).toString()) as {
      config: { digest: string };
      layers: { digest: string }[];
    };
    expect(manifest.layers.map((one) => one.digest)).toEqual([layer.digest]);
    for (const { digest: each } of [manifest.config, ...manifest.layers])
      expect(sha256(blob(each))).toBe(each);
    expect(of("oci-layout").toString()).toContain("1.0.0");
  },
);

test.each([
  ["no file", []],
  ["an unknown image", ["x.tar", "nginx"]],
])("save with %s prints its usage", (_what, args) => {
  const command = ["--import", "tsx", "sandbox/main.ts", "save", ...args];
  const { status, stderr } = spawnSync(process.execPath, command, { cwd: CHECKOUT_ROOT, encoding: "utf8" });
  expect(status).toBe(1);
  expect(stderr).toContain("Usage: save <image.tar> [porpoise|mysql [arm64]]");
});
