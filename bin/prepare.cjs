// npm runs it when it makes a package, of a checkout or of what it has cloned, when it has installed the
// packages of a checkout, and for `npx pepr` there. Only the first needs a build: npm then says which folder it
// packs, as it does for npx. In a package that is installed there is nothing to build.
"use strict";
const { existsSync } = require("node:fs");
const { join } = require("node:path");
const builder = join(__dirname, "..", "scripts", "package.ts");
const { npm_package_resolved: packed, npm_command: command } = process.env;
if (packed && command !== "exec" && existsSync(builder)) {
  if (!existsSync(join(__dirname, "..", "node_modules", "tsx"))) {
    console.error(`Porpoise cannot be built because npm has not installed its build tools.
In a checkout, run "npm ci" first. For a global installation from a git URL, where npm skips them, run:
  npm pack --allow-git=all git+URL && npm install -g ./porpoise-${require("../package.json").version}.tgz`);
    process.exit(1);
  }
  require("tsx/cjs");
  require(builder);
}
