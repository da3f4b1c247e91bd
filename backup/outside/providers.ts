/** Detects managed MySQL services, which do not allow SET GLOBAL and need their own instructions. */

export interface Provider {
  /** Returns the instruction for changing settings, without a final full stop. */
  describeHowToSet(settings: string): string;
  /** Instructions for enabling the binary log (`log`) and for retaining it long enough (`keep`). */
  readonly log: string;
  readonly keep: string;
}

export const PROVIDER_VARIABLES = ["aurora_version", "basedir", "version_comment", "aad_auth_only"];

const KEEP_AT_AMAZON =
  "The source purges binary logs early by default. Run on the source: CALL mysql.rds_set_configuration('binlog retention hours', 168);";

export function providerOf(variables: Readonly<Record<string, string>>): Provider | undefined {
  const { version = "", basedir = "", version_comment: comment = "" } = variables;
  if ("aurora_version" in variables)
    return {
      describeHowToSet: (settings) =>
        `Set ${settings} in the source's cluster parameter group and restart its writer instance`,
      log: "Set binlog_format=ROW in its cluster parameter group and restart its writer instance.",
      keep: KEEP_AT_AMAZON,
    };
  if (basedir.startsWith("/rdsdbbin"))
    return {
      describeHowToSet: (settings) => `Set ${settings} in the source's parameter group`,
      log: "Enable automated backups on it.",
      keep: KEEP_AT_AMAZON,
    };
  if (/google/i.test(version + comment))
    return {
      describeHowToSet: (settings) => `Set ${settings} in the source's database flags`,
      log: "Enable point-in-time recovery on it.",
      keep: "The source keeps binary logs only for its point-in-time recovery retention period.",
    };
  if (!("aad_auth_only" in variables) && !/azure/i.test(version)) return undefined;
  return {
    describeHowToSet: (settings) => `Set ${settings} in the source's server parameters`,
    log: "Ask the provider to enable it.",
    keep: "The source purges binary logs early unless the server parameter binlog_expire_logs_seconds is set.",
  };
}
