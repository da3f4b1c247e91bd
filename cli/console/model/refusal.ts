/** Reduces an API server error to the parts that concern the user's input. */

const PASSED_ON = /^admission webhook "[^"]*" denied the request: /;
const INVALID = /^\S+ ".*?" is invalid: /;
const NEXT =
  /, (?=(?:<nil>|(?:spec|metadata)[\w.[\]"-]*): (?:Invalid value|Required value|Unsupported value|Forbidden|Too many|Too long|Duplicate value))/;
/**
 * Matches "spec.instances: Invalid value: 0: …". An object-level rule has the path <nil> and names the field
 * in its message.
 */
const CAUSE =
  /^(<nil>|[\w.[\]"-]+): (?:Invalid value: (?:"(?:[^"\\]|\\.)*"|\S+)|Required value|Unsupported value|Forbidden): (.*)$/s;

/**
 * Appends advice to an RBAC error. Other 403 responses, such as an exceeded quota, are returned unchanged.
 */
export const withRemedy = (said: string): string =>
  / is forbidden: User ".*" cannot /.test(said)
    ? `${said}. Ask your Kubernetes administrator for this permission.`
    : said;

export function plainly(reason: string): string {
  const words = reason.replace(PASSED_ON, "");
  if (!INVALID.test(words)) return words;
  const causes = words
    .replace(INVALID, "")
    .replace(/^\[(.*)\]$/s, "$1")
    .split(NEXT);
  const each = causes.map((cause) => {
    const [, field = "", said = cause] = CAUSE.exec(cause) ?? [];
    const isOwn = field === "<nil>" || said.startsWith(`${field}: `);
    return { isOwn, text: isOwn || field === "" ? said : `${field}: ${said}` };
  });
  // Porpoise's rules include a remedy, so they replace the Kubernetes messages about the same field.
  const own = each.filter(({ isOwn }) => isOwn);
  const fieldOf = (text: string): string => text.split(": ")[0] ?? "";
  const others = each.filter(
    (one) => !one.isOwn && !own.some(({ text }) => fieldOf(text) === fieldOf(one.text)),
  );
  return [...new Set([...own, ...others].map(({ text }) => text))].join("\n");
}
