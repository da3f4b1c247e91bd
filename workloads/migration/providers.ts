/** Detects managed MySQL services, which do not allow SET GLOBAL and need their own instructions. */

export interface ManagedMysqlProvider {
  /** Returns the instruction for changing settings, without a final full stop. */
  describeHowToSet(settings: string): string;
  readonly enableBinlogHint: string;
  readonly retentionHint: string;
}

export const PROVIDER_DETECTION_VARIABLES = ["aurora_version", "basedir", "version_comment", "aad_auth_only"];

const AWS_RETENTION_HINT =
  "The source purges binary logs early by default. Run on the source: CALL mysql.rds_set_configuration('binlog retention hours', 168);";

export function detectManagedProvider(
  variables: Readonly<Record<string, string>>,
): ManagedMysqlProvider | undefined {
  const { version = "", basedir = "", version_comment: comment = "" } = variables;
  if ("aurora_version" in variables)
    return {
      describeHowToSet: (settings) =>
        `Set ${settings} in the source's cluster parameter group and restart its writer instance`,
      enableBinlogHint:
        "Set binlog_format=ROW in its cluster parameter group and restart its writer instance.",
      retentionHint: AWS_RETENTION_HINT,
    };
  if (basedir.startsWith("/rdsdbbin"))
    return {
      describeHowToSet: (settings) => `Set ${settings} in the source's parameter group`,
      enableBinlogHint: "Enable automated backups on it.",
      retentionHint: AWS_RETENTION_HINT,
    };
  if (/google/i.test(version + comment))
    return {
      describeHowToSet: (settings) => `Set ${settings} in the source's database flags`,
      enableBinlogHint: "Enable point-in-time recovery on it.",
      retentionHint: "The source keeps binary logs only for its point-in-time recovery retention period.",
    };
  if (!("aad_auth_only" in variables) && !/azure/i.test(version)) return undefined;
  return {
    describeHowToSet: (settings) => `Set ${settings} in the source's server parameters`,
    enableBinlogHint: "Ask the provider to enable it.",
    retentionHint:
      "The source purges binary logs early unless the server parameter binlog_expire_logs_seconds is set.",
  };
}
