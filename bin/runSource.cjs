// Runs a TypeScript file of a checkout.
"use strict";
module.exports = function runSource(file) {
  require("tsx/cjs");
  // Dynamic imports need the ES module loader too. Its CommonJS entry point fails on Node.js 20.
  void import("tsx/esm/api").then(({ register }) => {
    register();
    require(file);
  });
};
