import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { IMAGES } from "./names";
import { run } from "../sandbox/run";
import { packLayer, writeImage } from "./pack";

/** Builds the pause image, whose process holds a pod's namespaces, from pause.c. */
export async function buildPause(dir: string): Promise<string> {
  const root = join(dir, "root");
  mkdirSync(root, { recursive: true });
  await run("gcc", ["-Os", "-static", "-s", "-o", join(root, "pause"), join(__dirname, "pause.c")]);
  const layer = await packLayer(root, join(dir, "layer.tar"));
  const config = { name: IMAGES.pause, entrypoint: ["/pause"], user: "65535:65535" };
  return writeImage(join(dir, "oci"), config, { ship: [layer] });
}
