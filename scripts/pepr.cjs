#!/usr/bin/env node
// `npx pepr`: npm runs the bin of this very package before that of node_modules. See pepr.ts.
"use strict";
require("../bin/runSource.cjs")(require.resolve("./pepr.ts"));
