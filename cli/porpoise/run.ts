import { run } from "../plugin/frame/run";
import { worldOf } from "../plugin/frame/world";
import type { Product } from "./product";
import { PORPOISE, verbsOf } from "./verbs";

/** Runs one `porpoise` command line and returns its exit code. */
export function runPorpoise(line: readonly string[], product: Product): Promise<number> {
  const world = worldOf(PORPOISE, verbsOf(product));
  return run(line, {
    ...world,
    // Hide change plans, which admission returns even for the dry run that tests the webhooks.
    connect: (common, warned) =>
      world.connect(common, (text) => (text.startsWith("plan: ") ? undefined : warned(text))),
  });
}
