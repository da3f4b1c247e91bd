import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect, test } from "vitest";
import { formatAnnotation } from "../../lib/sqlDump/exportComments";
import { applyImportFilter } from "../../lib/sqlDump/importFilter";
import { ExportReview } from "./exportReview";

test("sqlFrom names the definers, collation and generated values of an export that it did not keep", async () => {
  const file = [
    formatAnnotation({ database: "shop", collation: "utf8mb4_bin" }),
    formatAnnotation({ table: "sales", column: "same", checksum: "7" }),
    formatAnnotation({ table: "sales", column: "day", checksum: "8" }),
    formatAnnotation({ definer: "app@%" }),
    "CREATE VIEW own AS SELECT 1;\nUSE other;\n",
    formatAnnotation({ definer: "reports@%" }),
    "CREATE VIEW totals AS SELECT 1;\nCREATE VIEW plain AS SELECT 1;\n",
  ].join("");
  const review = new ExportReview("app@%");
  review.startFile("app");
  await buffer(applyImportFilter(Readable.from([Buffer.from(file)]), {}, (piece) => review.add(piece)));
  await review.endFile(async () => [{ sums: "7" }]);
  expect(review.listWarnings().map((warning) => warning.replace(/.*: /, ""))).toEqual([
    "other.totals.",
    "app (was utf8mb4_bin).",
    "app.sales (`day`).",
  ]);
});
