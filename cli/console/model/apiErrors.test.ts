import { expect, test } from "vitest";
import { simplifyValidationError } from "./apiErrors";

const NAME =
  "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.' (e.g. 'example.com')";
const OWN = "metadata.name: must be a DNS label of at most 32 characters; got Shop. Use small letters.";

test.each([
  [`admission webhook "a.b" denied the request: spec.x: no.\nspec.y: no.`, "spec.x: no.\nspec.y: no."],
  [
    `MySQLCluster.porpoise.dev "Shop" is invalid: [metadata.name: Invalid value: "Shop": ${NAME}, <nil>: Invalid value: "object": ${OWN}]`,
    OWN,
  ],
  [
    `MySQLCluster.porpoise.dev "shop" is invalid: spec.instances: Invalid value: 0: spec.instances in body should be greater than or equal to 1`,
    "spec.instances: spec.instances in body should be greater than or equal to 1",
  ],
  [`MySQLBackup.porpoise.dev "b" is invalid: spec.cluster: Required value`, "spec.cluster: Required value"],
  ['mysqlclusters.porpoise.dev "shop" already exists', 'mysqlclusters.porpoise.dev "shop" already exists'],
])("simplifies the API server error: %s", (reason, expected) =>
  expect(simplifyValidationError(reason)).toBe(expected),
);
