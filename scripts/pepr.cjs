#!/usr/bin/env node
// `npx pepr` runs this file, because npm prefers the package's own bin to node_modules. See pepr.ts.
"use strict";
require("../bin/runSource.cjs")(require.resolve("./pepr.ts"));
