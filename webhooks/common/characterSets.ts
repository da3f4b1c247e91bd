import { createAdvice, rejectField, type FieldPath, type ValidationProblem } from "../../api/kinds/problem";
import {
  belongsToCharset,
  getCollationCharset,
  isKnownCharset,
  isKnownCollation,
  suggestCharset,
  suggestCollation,
} from "../../api/mysql/characterSets";

/** `at` is the path of the block that has both fields. */
export function validateCharacterSet(
  at: FieldPath,
  { charset, collation }: { readonly charset?: string; readonly collation?: string },
): ValidationProblem[] {
  const reject = (field: string, problem: string, got: string, remedy: string) => [
    rejectField([...at, field], problem, { got, remedy }),
  ];
  if (charset !== undefined && !isKnownCharset(charset))
    return reject("charset", "is not a MySQL character set", charset, suggestCharset(charset));
  if (collation === undefined) return warnThreeByteUtf8([...at, "charset"], charset);
  if (!isKnownCollation(collation))
    return reject("collation", "is not a MySQL collation", collation, suggestCollation(collation));
  if (charset === undefined || belongsToCharset(collation, charset))
    return warnThreeByteUtf8([...at, "collation"], collation);
  const remedy = "Remove the charset or the collation.";
  return reject("collation", `does not match character set ${charset}`, collation, remedy);
}

/** Warns if a character set or collation uses the alias utf8. An explicit utf8mb3 is assumed to be deliberate. */
export function warnThreeByteUtf8(path: FieldPath, name = ""): ValidationProblem[] {
  if (!/^utf8(_|$)/i.test(name)) return [];
  const problem = `${name} selects ${getCollationCharset(name)}, which cannot store four-byte characters such as emoji`;
  return [createAdvice(path, `${problem}. Use utf8mb4.`)];
}
