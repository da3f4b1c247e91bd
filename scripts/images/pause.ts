import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { LOCAL_IMAGE_NAMES } from "./names";
import { runHostCommand } from "../lib/run";
import { packImageLayer, writeOciLayout } from "./oci";

/** Builds the pause image, whose process holds a pod's namespaces, from pause.c. */
export async function buildPauseImage(dir: string): Promise<string> {
  const root = join(dir, "root");
  mkdirSync(root, { recursive: true });
  await runHostCommand("gcc", [
    "-Os",
    "-static",
    "-s",
    "-o",
    join(root, "pause"),
    join(__dirname, "pause.c"),
  ]);
  const layer = await packImageLayer(root, join(dir, "layer.tar"));
  const config = { name: LOCAL_IMAGE_NAMES.pause, entrypoint: ["/pause"], user: "65535:65535" };
  return writeOciLayout(join(dir, "oci"), config, { layers: [layer] });
}
