/**
 * TLS parameters for a JDBC URL that works with both the MySQL and MariaDB drivers. The MariaDB driver
 * accepts `jdbc:mysql` only with `permitMysqlScheme`. Its version 2 ignores `sslMode` and sends plaintext
 * without `useSSL`. With `useSSL` it also verifies the host name, which an external certificate may not
 * contain.
 */
const MARIADB_DRIVER_PARAMETERS = "useSSL=true&permitMysqlScheme=true";

export const JDBC_TLS_PARAMETERS = {
  /** Verifies the certificate against the JVM's trust store. */
  checked: `sslMode=VERIFY_CA&disableSslHostnameVerification=true&${MARIADB_DRIVER_PARAMETERS}`,
  unchecked: `sslMode=REQUIRED&trustServerCertificate=true&${MARIADB_DRIVER_PARAMETERS}`,
} as const;
