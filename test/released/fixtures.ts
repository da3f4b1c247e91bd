/** Reads the fixtures of a release from the folder that is named after its commit. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { zstdDecompressSync } from "node:zlib";

interface StoredObject {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data?: Readonly<Record<string, string>>;
}

export class ReleaseFixtures {
  constructor(private readonly commit: string) {}

  /** Unpacks one of its archives into a new folder. */
  unpack(name: string, folder: string): string {
    mkdirSync(folder, { recursive: true });
    execFileSync("tar", ["x", "--no-same-owner", "-C", folder], { input: this.read(`${name}.tar.zst`) });
    return folder;
  }

  /** The keys of a Secret. */
  secret(name: string): Readonly<Record<string, string>> {
    const { items } = JSON.parse(this.read("objects.json.zst").toString("utf8")) as { items: StoredObject[] };
    const found = items.find(({ kind, metadata }) => kind === "Secret" && metadata.name === name);
    if (found?.data === undefined) throw new Error(`${this.commit} has no Secret ${name}`);
    const texts = Object.entries(found.data).map(([key, value]) => [
      key,
      Buffer.from(value, "base64").toString(),
    ]);
    return Object.fromEntries(texts) as Record<string, string>;
  }

  private read(file: string): Buffer {
    return zstdDecompressSync(readFileSync(join(__dirname, this.commit, file)));
  }
}
