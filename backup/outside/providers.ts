/** Detects managed MySQL services, which do not allow SET GLOBAL and need their own instructions. */

export interface Provider {
  /** Returns the instruction for changing settings, without a final full stop. */
  readonly options: string;
  /** Instructions for enabling the binary log (`log`) and for retaining it long enough (`keep`). */
  readonly log: string;
  readonly keep: string;
}

export const PROVIDER_VARIABLES = ["aurora_version", "basedir", "version_comment", "aad_auth_only"];

const KEEP_AT_AMAZON =
  "It deletes binary logs early. Run: CALL mysql.rds_set_configuration('binlog retention hours', 168);";

export function providerOf(variables: Readonly<Record<string, string>>): Provider | undefined {
  const { version = "", basedir = "", version_comment: comment = "" } = variables;
  if ("aurora_version" in variables)
    return {
      options: "in its cluster's parameter group, and restart its writer",
      log: "Set binlog_format=ROW in its cluster's parameter group, and restart its writer.",
      keep: KEEP_AT_AMAZON,
    };
  if (basedir.startsWith("/rdsdbbin"))
    return { options: "in its parameter group", log: "Turn its automated backups on.", keep: KEEP_AT_AMAZON };
  if (/google/i.test(version + comment))
    return {
      options: "among its database flags",
      log: "Turn its point-in-time recovery on.",
      keep: "It keeps binary logs for as many days as its point-in-time recovery says.",
    };
  if (!("aad_auth_only" in variables) && !/azure/i.test(version)) return undefined;
  return {
    options: "among its server parameters",
    log: "Ask its provider for one.",
    keep: "It deletes binary logs early unless the server parameter binlog_expire_logs_seconds is set.",
  };
}
