import { table, UNKNOWN } from "../../plugin/frame/output";
import { verb, type Verb } from "../../plugin/frame/verb";
import { installedRelease, releaseText } from "../installation/release";
import type { Product } from "../product";

export const version = (product: Product): Verb =>
  verb({
    name: "version",
    help: "Show the versions of this command and the installed operator",
    switches: {
      client: {
        type: "boolean",
        help: "Show only this command's version, without contacting the API server.",
      },
    },
    examples: `
# Show both versions
porpoise version`,
    async run({ connect, output, switches }) {
      const own = { command: product.version };
      if (switches.client) return output.show(own, () => [product.version]);
      const installed = await connect()
        .then(({ api }) => installedRelease(api))
        .then((found) => (found ? releaseText(found) : "none"))
        .catch((error: unknown) => `${UNKNOWN}: ${(error as Error).message}`);
      const rows = [
        ["porpoise", product.version],
        ["installed", installed],
      ];
      return output.show({ ...own, installed }, () => table(rows));
    },
  }) as Verb;
