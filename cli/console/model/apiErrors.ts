/** Reduces an API server error to the parts that concern the user's input. */

const WEBHOOK_PREFIX = /^admission webhook "[^"]*" denied the request: /;
const INVALID_OBJECT_PREFIX = /^\S+ ".*?" is invalid: /;
const CAUSE_SEPARATOR =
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
export const appendPermissionHint = (message: string): string =>
  / is forbidden: User ".*" cannot /.test(message)
    ? `${message}. Ask your Kubernetes administrator for this permission.`
    : message;

export function simplifyValidationError(reason: string): string {
  const rejection = reason.replace(WEBHOOK_PREFIX, "");
  if (!INVALID_OBJECT_PREFIX.test(rejection)) return rejection;
  const causes = rejection
    .replace(INVALID_OBJECT_PREFIX, "")
    .replace(/^\[(.*)\]$/s, "$1")
    .split(CAUSE_SEPARATOR);
  const each = causes.map((cause) => {
    const [, field = "", message = cause] = CAUSE.exec(cause) ?? [];
    const isOwn = field === "<nil>" || message.startsWith(`${field}: `);
    return { isOwn, text: isOwn || field === "" ? message : `${field}: ${message}` };
  });
  // Porpoise's rules include a remedy, so they replace the Kubernetes messages about the same field.
  const own = each.filter(({ isOwn }) => isOwn);
  const getField = (text: string): string => text.split(": ")[0] ?? "";
  const others = each.filter(
    (one) => !one.isOwn && !own.some(({ text }) => getField(text) === getField(one.text)),
  );
  return [...new Set([...own, ...others].map(({ text }) => text))].join("\n");
}
