import { formatTextTable, UNKNOWN_PLACEHOLDER } from "../../plugin/framework/output";
import { defineCommand, type CliCommand } from "../../plugin/framework/command";
import { fetchInstalledRelease, formatOperatorRelease } from "../installation/release";
import type { InstallableRelease } from "../product";

export const buildInstallerVersionCommand = (product: InstallableRelease): CliCommand =>
  defineCommand({
    name: "version",
    help: "Show the versions of this command and the installed operator",
    flags: {
      client: {
        type: "boolean",
        help: "Show only this command's version, without contacting the API server.",
      },
    },
    examples: `
# Show both versions
porpoise version`,
    async run({ connect, output, flags }) {
      const own = { command: product.version };
      if (flags.client) return output.show(own, () => [product.version]);
      const installed = await connect()
        .then(({ api }) => fetchInstalledRelease(api))
        .then((found) => (found ? formatOperatorRelease(found) : "none"))
        .catch((error: unknown) => `${UNKNOWN_PLACEHOLDER}: ${(error as Error).message}`);
      const rows = [
        ["porpoise", product.version],
        ["installed", installed],
      ];
      return output.show({ ...own, installed }, () => formatTextTable(rows));
    },
  }) as CliCommand;
