/**
 * Finds mistakes in user-written Secrets that prevent pods from starting or applications from logging in.
 * Passwords are used byte for byte (agent/mysqld/secrets.ts), but names are trimmed, because a MySQL database
 * name cannot end in a line break.
 */
import { SECRET_KEYS } from "../../api/wire/paths";
import { valueOf } from "../cluster/secrets";
import type { Secret } from "../../kube/objects";
import type { Observed } from "../run/observed";

const NAMES: readonly string[] = ["username", "database"];

export function secretFaults(
  secrets: Readonly<Record<keyof typeof SECRET_KEYS, Secret>>,
): Observed["secrets"] {
  const each = (isWrong: (secret: Secret, key: string) => boolean): string[] =>
    (["root", "app", "system"] as const).flatMap((which) => {
      const secret = secrets[which];
      const wrong = SECRET_KEYS[which].filter((key) => isWrong(secret, key));
      return wrong.length === 0 ? [] : [`${secret.metadata.name} (${wrong.join(", ")})`];
    });
  const lacking = each(({ data }, key) => data?.[key] === undefined);
  const frayed = each(
    (secret, key) => NAMES.includes(key) && valueOf(secret, key) !== valueOf(secret, key).trim(),
  );
  return {
    ...(lacking.length > 0 && {
      lacking: `Required keys are missing from Secret ${lacking.join(", ")}. Add them so that the pods can start.`,
    }),
    ...(frayed.length > 0 && {
      frayed:
        `A name in Secret ${frayed.join(", ")} has leading or trailing white space, often left by echo or --from-file. ` +
        "MySQL uses the trimmed name, so logins with the Secret's value fail. Rewrite it with printf or --from-literal.",
    }),
  };
}
