// Preloaded (node --require) into a module that runs outside a pod: it replaces the module's fixed ports by those of
// PORPOISE_TEST_PORTS ({"3000": 41234}) on loopback, so that several modules can run on one machine.
const net = require("node:net");

const ports = JSON.parse(process.env.PORPOISE_TEST_PORTS ?? "{}");
const listen = net.Server.prototype.listen;

net.Server.prototype.listen = function (first, ...rest) {
  const mapped = ports[String(first)];
  if (mapped === undefined) return listen.call(this, first, ...rest);
  const others = typeof rest[0] === "string" ? rest.slice(1) : rest;
  return listen.call(this, mapped, "127.0.0.1", ...others);
};
