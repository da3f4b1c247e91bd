/** Managed servers let nobody run SET GLOBAL: their options are set elsewhere. Pure. */

export interface Provider {
  /** Where options are set, as the end of a sentence. */
  readonly options: string;
  /** How it comes to have a binary log, and to keep it for a week: sentences. */
  readonly log: string;
  readonly keep: string;
}

/** Those that tell who runs it. */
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
