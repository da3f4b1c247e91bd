import { expect, test } from "vitest";
import { buildShopCluster, runRule } from "../../test/samples/webhookCluster";
import { validateMysqlVersion, warnUnpinnedPatchVersion } from "./version";

test.each<[string, string | undefined, string, readonly string[]]>([
  ["accepts a new 8.0 cluster", undefined, "8.0", []],
  ["accepts a new 8.4 cluster", undefined, "8.4", []],
  ["accepts an upgrade to the next series", "8.0", "8.4", []],
  ["accepts an upgrade to the newest series", "8.4", "9.7", []],
  [
    "rejects skipping a series",
    "8.0",
    "9.7",
    ["spec.version: an upgrade cannot skip 8.4; got 8.0 -> 9.7. Upgrade to 8.4 first."],
  ],
  [
    "rejects a downgrade",
    "8.4",
    "8.0",
    ["spec.version: cannot be downgraded; got 8.4 -> 8.0. Restore an 8.0 backup."],
  ],
  [
    "rejects an unquoted 8.0",
    undefined,
    "8",
    ['spec.version: is not a supported MySQL version; got 8. Write "8.0", with the quotes.'],
  ],
  [
    "rejects a patch release that needs a custom image",
    undefined,
    "8.0.46",
    ["spec.version: is not a supported MySQL version; got 8.0.46. Supported versions: 8.0."],
  ],
])("%s: %s to %s", (_, before, version, expected) => {
  const previous = before === undefined ? undefined : { version: before };
  expect(runRule(validateMysqlVersion, { version }, previous)).toEqual(expected);
});

test.each([
  [
    { version: "9.7.4" },
    "mysql",
    ["Tag 9.7 may contain another patch. To pin it, set spec.image: mysql:9.7.4"],
  ],
  [{ version: "9.7" }, "mysql", []],
  [{ version: "9.7.4", image: "mysql:9.7.4" }, "mysql", []],
  [{ version: "9.7.4", imageCatalog: "mysql" }, "mysql", []],
  [{ version: "9.7.4" }, "mysql:9.7.4", []],
])("warns only about a patch version that pins nothing: %j with %s", (spec, mysqlImage, expected) => {
  const problems = warnUnpinnedPatchVersion({ next: buildShopCluster(spec), facts: { mysqlImage } });
  expect(problems.map(({ message }) => message)).toEqual(expected);
});
