import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterEach, beforeEach, expect } from "vitest";
import { packImageLayer, writeOciLayout, type OciLayer } from "./oci";
import { writeMultiPlatformImage } from "./platforms";
import { testOnLinux } from "../../test/kit/platform";

let dir = "";
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), "porpoise-platforms-"))));
afterEach(() => rmSync(dir, { recursive: true }));

async function layer(text: string): Promise<OciLayer> {
  mkdirSync(join(dir, text));
  writeFileSync(join(dir, text, "file"), text);
  return packImageLayer(join(dir, text), join(dir, `${text}.tar`));
}

interface Entry {
  readonly digest: string;
  readonly platform?: { readonly architecture: string };
}

testOnLinux("it runs GNU tar")(
  "a multi-platform archive has one image per architecture and stores shared layers once",
  async () => {
    const shared = await layer("shared");
    const layouts: string[] = [];
    for (const architecture of ["amd64", "arm64"] as const) {
      const ship = { layers: [await layer(architecture), shared] };
      layouts.push(
        await writeOciLayout(join(dir, `${architecture}-oci`), { name: "x:1", architecture }, ship),
      );
    }
    const archives = ["one.tar", "two.tar"].map((name) => join(dir, name));
    for (const archive of archives) await writeMultiPlatformImage(archive, "localhost/x:1", layouts);
    const [one = "", two = ""] = archives;
    expect(readFileSync(one).equals(readFileSync(two))).toBe(true);

    mkdirSync(join(dir, "unpacked"));
    execFileSync("tar", ["-C", join(dir, "unpacked"), "-xf", one]);
    const blob = (digest = ""): Buffer => {
      const content = readFileSync(join(dir, "unpacked/blobs", digest.replace(":", "/")));
      expect(createHash("sha256").update(content).digest("hex")).toBe(digest.replace("sha256:", ""));
      return content;
    };
    const json = <T>(content: Buffer): T => JSON.parse(content.toString()) as T;
    const top = json<{ manifests: Entry[] }>(readFileSync(join(dir, "unpacked/index.json")));
    expect(top.manifests).toHaveLength(1);
    const { manifests } = json<{ manifests: Entry[] }>(blob(top.manifests[0]?.digest));
    expect(manifests.map(({ platform }) => platform?.architecture)).toEqual(["amd64", "arm64"]);
    const images = manifests.map(({ digest }) => json<{ config: Entry; layers: Entry[] }>(blob(digest)));
    expect(images[0]?.layers[1]).toEqual(images[1]?.layers[1]);
    for (const { config, layers } of images) {
      const { rootfs } = json<{ rootfs: { diff_ids: string[] } }>(blob(config.digest));
      const unpacked = layers.map(({ digest }) => gunzipSync(blob(digest)));
      const digests = unpacked.map((tar) => `sha256:${createHash("sha256").update(tar).digest("hex")}`);
      expect(digests).toEqual(rootfs.diff_ids);
    }
  },
);
