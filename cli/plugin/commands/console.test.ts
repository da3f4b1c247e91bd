import { expect, test } from "vitest";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";

const ADDRESS = /^http:\/\/127\.0\.0\.1:\d+\/\?token=[\w-]{32}\n$/;

test("console prints its URL, opens a browser and stops on Ctrl-C", async () => {
  const cli = new CliTestHarness();
  let address = "";
  cli.onCapture = ([, opened = ""]) => {
    address = opened;
    return { code: 0, out: "", err: "" };
  };
  cli.onSleep = () => cli.stop();
  const { out, err, code } = await cli.runCommand("console");
  expect(out).toMatch(ADDRESS);
  expect([err, code]).toEqual(["Press Ctrl-C to stop the console.\n", 130]);
  // The browser gets a different token, because other local users can read its arguments.
  expect(`${address}\n`).toMatch(ADDRESS);
  expect(`${address}\n`).not.toBe(out);
  const answered = await fetch(address).then(
    ({ status }) => status,
    () => undefined,
  );
  expect(answered).toBeUndefined();
});

test("console --no-open only prints the URL", async () => {
  const cli = new CliTestHarness();
  cli.onSleep = () => cli.stop();
  expect((await cli.runCommand("console", "--no-open")).out).toMatch(ADDRESS);
  expect(cli.executedCommands).toEqual([]);
});

test("console with a cluster name links to that cluster's page", async () => {
  const cli = new CliTestHarness();
  cli.onSleep = () => cli.stop();
  const { out } = await cli.runCommand("console", "shop", "--no-open", "-n", "sales");
  expect(out).toMatch(/\/\?token=[\w-]{32}#\/cluster\/sales\/shop\n$/);
});

test("console rejects an invalid port", async () => {
  const { err, code } = await new CliTestHarness().runCommand("console", "--port=http");
  expect([err, code]).toEqual(["error: --port must be an integer from 0 to 65535; got http\n", 2]);
});
