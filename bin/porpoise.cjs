#!/usr/bin/env node
// `porpoise` and `kubectl porpoise`: a checkout runs its sources, a package what was built of them.
"use strict";
const { existsSync } = require("node:fs");
const { basename, join } = require("node:path");
const isPlugin = basename(process.argv[1]).startsWith("kubectl");
const source = join(__dirname, "..", isPlugin ? "cli/plugin/main.ts" : "scripts/porpoise.ts");
if (existsSync(source)) {
  require("./runSource.cjs")(source);
} else {
  require("../dist/cli/program.js");
}
