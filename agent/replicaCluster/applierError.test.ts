import { expect, test } from "vitest";
import { parseApplierError } from "./applierError";

test("an index build that does not fit into the temporary space names the remedy", () => {
  const message = "Error 'Temporary file write failure.' on query. Query: 'ALTER TABLE t ADD KEY (note)'";
  expect(parseApplierError({}, { errno: 1878, message })?.message).toMatch(/spec\.encryption, add memory/);
});
