import { expect, test } from "vitest";
import { assertMayCopyFiles, explainTemporarySpaceError, selectTemporaryFolder } from "./plainFiles";

const encryption = { file: "/keys/keyring", folder: "/memory" };
const PLAIN = { name: "backup nightly", isEncrypted: false };

test.each([[[]], [["all"]], [["rows"]]] as const)(
  "an encrypted cluster that accepts %j refuses plain data files and keeps temporary files in memory",
  (acceptDifferences) => {
    const policy = { encryption, acceptDifferences };
    expect(() => assertMayCopyFiles(PLAIN, policy)).toThrow(
      expect.objectContaining({
        message: expect.stringMatching(/^backup nightly is not encrypted, .* Restore a dump instead/),
        differences: [...acceptDifferences, "plainFiles"],
      }),
    );
    expect(() => assertMayCopyFiles({ ...PLAIN, isEncrypted: true }, policy)).not.toThrow();
    expect(selectTemporaryFolder(policy)).toBe("/memory/tmp");
  },
);

test.each([
  ["an unencrypted cluster", {}],
  ["a cluster that accepts plainFiles", { encryption, acceptDifferences: ["plainFiles"] }],
] as const)("%s may write plain files", (_, policy) => {
  expect(() => assertMayCopyFiles(PLAIN, policy)).not.toThrow();
  expect(selectTemporaryFolder(policy)).toBeUndefined();
});

test.each([
  ["Temporary file write failure.", true],
  ["The table '/memory/tmp/#sql1_2_3' is full", true],
  ["Error writing file '/memory/tmp/MYfd=40' (OS errno 28 - No space left on device)", true],
  ["The table 'orders' is full", false],
  ["Error writing file '/data/x' (OS errno 28 - No space left on device)", false],
])("the error %j is put down to the temporary space: %s", (message, isExplained) => {
  const error = new Error(message);
  expect(String(explainTemporarySpaceError(error, { encryption })).includes("memoryLimit")).toBe(isExplained);
  expect(explainTemporarySpaceError(error, {})).toBe(error);
});
