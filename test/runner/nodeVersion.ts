/** Checks that the tests have a recent enough Node.js. The product itself also runs on older versions. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { POD_NODEJS_BINARY } from "../../scripts/images/node";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { UserFacingError } from "../../scripts/lib/run";

export const readPinnedNodejsVersion = (): string =>
  readFileSync(join(CHECKOUT_ROOT, ".node-version"), "utf8").trim();

/**
 * The arguments describe the Node.js that runs the tests, which is the host's unless npm installed the pinned
 * one.
 * @throws UserFacingError if it is the host's and has an older major version than the pinned one.
 */
export function requireNodejsForTests({
  hostVersion = process.versions.node,
  usesHost = POD_NODEJS_BINARY === process.execPath,
} = {}): void {
  const wanted = parseInt(readPinnedNodejsVersion(), 10);
  if (!usesHost || parseInt(hostVersion, 10) >= wanted) return;
  throw new UserFacingError(
    `The tests need Node.js ${wanted} or later, but this is Node.js ${hostVersion}. npm installs a suitable ` +
      `version only on Linux x64 with glibc. Install the version in .node-version, for example with "fnm use" ` +
      `or "nvm install ${wanted}", and run the command again.`,
  );
}
