/**
 * Finds mistakes in user-written Secrets that prevent pods from starting or applications from logging in.
 * Passwords are used byte for byte (agent/mysqld/credentials/secrets.ts), but names are trimmed, because a MySQL database
 * name cannot end in a line break.
 */
import { REQUIRED_SECRET_KEYS } from "../../../api/wire/paths";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import type { Secret } from "../../../lib/kube/objects";
import type { ObservedClusterState } from "../../core/reconciler/observed";

const NAME_KEYS: readonly string[] = ["username", "database"];

export function findCredentialSecretProblems(
  secrets: Readonly<Record<keyof typeof REQUIRED_SECRET_KEYS, Secret>>,
): ObservedClusterState["secretProblems"] {
  const listKeysWhere = (isWrong: (secret: Secret, key: string) => boolean): string[] =>
    (["root", "app", "system"] as const).flatMap((which) => {
      const secret = secrets[which];
      const wrong = REQUIRED_SECRET_KEYS[which].filter((key) => isWrong(secret, key));
      return wrong.length === 0 ? [] : [`${secret.metadata.name} (${wrong.join(", ")})`];
    });
  const missing = listKeysWhere(({ data }, key) => data?.[key] === undefined);
  const untrimmed = listKeysWhere(
    (secret, key) =>
      NAME_KEYS.includes(key) && decodeSecretValue(secret, key) !== decodeSecretValue(secret, key).trim(),
  );
  return {
    ...(missing.length > 0 && {
      missingKeys: `Required keys are missing from Secret ${missing.join(", ")}. Add them so that the pods can start.`,
    }),
    ...(untrimmed.length > 0 && {
      malformedNames:
        `A name in Secret ${untrimmed.join(", ")} has leading or trailing white space, often left by echo or --from-file. ` +
        "MySQL uses the trimmed name, so logins with the Secret's value fail. Rewrite it with printf or --from-literal.",
    }),
  };
}
