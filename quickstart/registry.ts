/**
 * With PORPOISE_REGISTRY=host/path, builds the images locally and pushes them to that registry, for nodes
 * that cannot reach a public one. Images given by PORPOISE_IMAGE or PORPOISE_MYSQL_IMAGE are used unchanged.
 */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { PART_IMAGES } from "../api/mysql/images";
import { KNOWN_SERIES } from "../api/mysql/versions";
import { requirePackages } from "../sandbox/apt";
import { CHECKOUT } from "../scripts/lib/directories";
import { saveEngine, savePorpoise } from "../sandbox/images";
import { Refusal, run } from "../sandbox/run";
import { step } from "../testkit/command/terminal";

type Environment = Readonly<Record<string, string | undefined>>;

export interface Push {
  readonly part: "porpoise" | "engine";
  /** The reference by which the nodes pull the image. */
  readonly image: string;
  /**
   * The value for Porpoise's image setting. For MySQL it is the repository, because the series is the tag.
   */
  readonly setting: string;
}

const SAVE = { porpoise: savePorpoise, engine: saveEngine } as const;
/** Allows for half a gigabyte over a slow connection. */
const TRANSFER_MS = 1_800_000;

/** Lists the images to push, which is none if no registry is set. @throws UserFacingError */
export function pushesOf(environment: Environment, release: string): readonly Push[] {
  const registry = (environment["PORPOISE_REGISTRY"] ?? "").replace(/\/+$/, "");
  if (registry === "") return [];
  if (registry.includes("://"))
    throw new Refusal(`PORPOISE_REGISTRY must be host/path, without https://; got ${registry}`);
  const [ours, engine] = [`${registry}/porpoise:${release}`, `${registry}/mysql`];
  const all: readonly Push[] = [
    { part: "porpoise", image: ours, setting: ours },
    { part: "engine", image: `${engine}:${KNOWN_SERIES.at(-1)}`, setting: engine },
  ];
  return all.filter(({ part }) => !environment[PART_IMAGES[part].variable]);
}

/** As in Docker, a registry on localhost may use plain HTTP. */
export function pushCommand(image: string, file: string): readonly string[] {
  const isHere = /^(localhost|127\.[\d.]+)[:/]/.test(image);
  const plain = isHere ? ["--dest-tls-verify=false"] : [];
  return ["copy", ...plain, `oci-archive:${file}`, `docker://${image}`];
}

/** Builds and pushes the images, and sets their variables in `environment`. @throws with skopeo's error. */
export async function pushImages(environment: NodeJS.ProcessEnv): Promise<void> {
  const release = (await run("git", ["rev-parse", "--short", "HEAD"], { cwd: CHECKOUT })).trim();
  const pushes = pushesOf(environment, release);
  if (pushes.length === 0) return;
  if (process.getuid?.() !== 0)
    throw new Refusal(
      "Building images requires root on Debian. Run sudo -E make quickstart, or set PORPOISE_IMAGE and PORPOISE_MYSQL_IMAGE.",
    );
  await requirePackages();
  await run("skopeo", ["--version"]).catch(() => {
    throw new Refusal("Pushing images requires skopeo on the PATH. Install it with: apt-get install skopeo");
  });
  mkdirSync(join(CHECKOUT, "dist"), { recursive: true });
  for (const { part, image, setting } of pushes) {
    await step(`${image} built and pushed`, () => push(part, image));
    environment[PART_IMAGES[part].variable] = setting;
  }
}

async function push(part: Push["part"], image: string): Promise<void> {
  const file = join(CHECKOUT, "dist", `${part}.tar`);
  try {
    await SAVE[part](file);
    await run("skopeo", [...pushCommand(image, file)], { timeoutMs: TRANSFER_MS });
  } finally {
    rmSync(file, { force: true });
  }
}
