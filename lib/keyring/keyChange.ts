/** Decides whether a new value may replace the user's key that is in use (ADR 0114). Pure. */
import { isUtf8 } from "node:buffer";
import type { KeyringKeySource } from "../../api/wire/backups";
import { describeUserKey } from "./userKey";

/** Each form but the last two is typical of what a program writes by accident. */
type KeyForm = "error" | "json" | "fields" | "markup" | "phrase" | "opaque";

const ERROR_WORDS =
  /(?<![a-z0-9])(errors?|denied|forbidden|unauthori[sz]ed|unavailable|failed|refused|not (found|recogni[sz]ed)|no such)(?![a-z0-9])/i;
const UNEXPANDED_BY_SHELL = /^(\$\{.*\}|\$\(.* .*\)|`.* .*`|\$[A-Z_]+|%[A-Z_]+%)$/s;
/** Hexadecimal digits, a UUID or Base64, which tools wrap into long lines. */
const isEncodedKey = (text: string): boolean =>
  /^[\w+/=-]+$/.test(text.replace(/(?<=\S{60})\r?\n/g, "")) && /\d/.test(text) && !/=[^=]/.test(text);

function classifyKey(key: Buffer): KeyForm {
  const text = key.toString();
  if (!isUtf8(key) || isEncodedKey(text)) return "opaque";
  const trimmed = text.trim();
  if (ERROR_WORDS.test(trimmed) || /^\w+(Exception|Error)$/.test(trimmed)) return "error";
  if (/^[[{][\s[{]*"/.test(trimmed)) return "json";
  // The Vault Agent Injector's default template writes these.
  if (/^([\w.-]+: |map\[)/.test(trimmed)) return "fields";
  if (/^(<.*>|\{\{.*\})$/s.test(trimmed) || UNEXPANDED_BY_SHELL.test(trimmed)) return "markup";
  return /\s|^".*"$|^[a-z_]+=[\w+/]+=*$/i.test(text) ? "phrase" : "opaque";
}

const isProgramOutput = (form: KeyForm): boolean => form !== "phrase" && form !== "opaque";

/** A phrase in a file may be a message that is not recognised, or a key with a template's spaces around it. */
export function isSuspectKey(source: KeyringKeySource, key: Buffer): boolean {
  const form = classifyKey(key);
  return "file" in source ? form !== "opaque" : isProgramOutput(form);
}

export interface KeyChange {
  readonly current: Buffer;
  readonly former: Buffer | undefined;
  /** Absent if this process has never seen the key in use. */
  readonly inUse: Buffer | undefined;
}

/** Returns the cause and the remedy if `current`, which differs from the key in use, must not replace it. */
export function findKeyChangeProblem(
  source: KeyringKeySource,
  { current, former, inUse }: KeyChange,
): string | undefined {
  const { name, formerPlace } = describeUserKey(source);
  const [form, formInUse] = [classifyKey(current), inUse ? classifyKey(inUse) : "opaque"];
  // The injector's default output changes with every version of the secret, and a new pod gets only the latest.
  if (isProgramOutput(form))
    return form === formInUse
      ? undefined
      : `${name} holds an error message or structured text instead of a key. Correct what writes it`;
  if (!("file" in source) || (inUse && former?.equals(inUse))) return undefined;
  const completesKey = inUse !== undefined && current.subarray(0, inUse.length).equals(inUse);
  // Providing the new key twice is the way out for a user who has lost the previous one.
  const isIntended = isProgramOutput(formInUse) || completesKey || former?.equals(current) === true;
  return isIntended && isEncodedKey(current.toString())
    ? undefined
    : `${name} does not hold the key in use. To rotate the key, add the previous one ${formerPlace}`;
}
