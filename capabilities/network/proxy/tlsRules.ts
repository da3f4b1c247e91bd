/**
 * MySQL Router and ProxySQL terminate TLS, so MySQL sees only their own encrypted connections. They have to
 * enforce the cluster's TLS rules themselves (docs/adr/0045). Pure.
 */
import { toBareOptionName } from "../../../api/mysql/options";
import { collectRequestedOptions, type MysqlOptionSources } from "../../../api/plan/effectiveOptions";

export interface TlsRules {
  readonly required: boolean;
  readonly minVersion: "1.2" | "1.3";
}

export const DEFAULT_TLS_RULES: TlsRules = { required: false, minVersion: "1.2" };

/** The rules that mysqld is given, whether by `spec.tls`, `spec.config` or `spec.configFrom`. */
export function getClusterTlsRules(spec: MysqlOptionSources): TlsRules {
  const options = new Map(
    Object.entries(collectRequestedOptions(spec)).map(([name, value]) => [
      toBareOptionName(name),
      String(value).trim(),
    ]),
  );
  return {
    required: /^(on|true|1)$/i.test(options.get("require_secure_transport") ?? "off"),
    minVersion: /TLSv1\.2/i.test(options.get("tls_version") ?? "TLSv1.2") ? "1.2" : "1.3",
  };
}

/**
 * Shell commands that limit the TLS versions of the program started after them. Neither proxy has an option
 * for this. OpenSSL's `Protocol` stays in force when a program sets its own minimum; `MinProtocol` does not.
 */
export function restrictTlsVersions(directory: string, minVersion: TlsRules["minVersion"]): string[] {
  const file = `${directory}/openssl.cnf`;
  const versions = minVersion === "1.3" ? "TLSv1.3" : "TLSv1.2,TLSv1.3";
  const lines = [
    "openssl_conf=init",
    "[init]",
    "ssl_conf=ssl",
    "[ssl]",
    "system_default=versions",
    "[versions]",
    `Protocol=-ALL,${versions}`,
  ];
  return [`printf '${lines.join("\\n")}\\n' > ${file}`, `export OPENSSL_CONF=${file}`];
}
