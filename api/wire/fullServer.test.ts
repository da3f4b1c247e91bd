import { expect, test } from "vitest";
import { connectWithAdminFallback } from "./fullServer";

const FULL = Object.assign(new Error("full"), { errno: 1040 });
const DENIED = Object.assign(new Error("denied"), { errno: 1045 });

test.each<[string | Error, string | Error, string]>([
  ["ordinary", "admin", "ordinary"],
  [FULL, "admin", "admin"],
  [new Error("cannot read", { cause: FULL }), "admin", "admin"],
  [DENIED, "admin", "denied"],
  [FULL, new Error("timeout"), "full"],
])("%s on the ordinary port and %s on the administrative port gives %s", async (first, second, expected) => {
  const connect = (result: string | Error) => () =>
    result instanceof Error ? Promise.reject(result) : Promise.resolve(result);
  const connected = connectWithAdminFallback(connect(first), connect(second));
  expect(await connected.catch((error: Error) => error.message)).toBe(expected);
});
