/**
 * The toolbox's startup script installs any missing tools and configures their logins. It copies the password
 * from the mounted Secret into files, never into arguments or environment variables.
 */

/** Debian packages, including the MySQL client. */
const PACKAGES = "mysql-client mydumper sysbench percona-toolkit less";

export const TOOLBOX_HOME = "/toolbox";
export const TOOLBOX_CREDENTIALS_PATH = "/login";

/**
 * Expects the primary's host name in $PRIMARY. The tool-specific settings have these reasons:
 * - Tools built on libmariadb use TLS only on request, in a group that MySQL's clients ignore.
 * - sysbench does not read my.cnf.
 * - Some Percona tools connect to localhost unless their own file names a host.
 * - pt-online-schema-change would otherwise log in to each replica to check its lag.
 * - mysqldump needs privileges for GTIDs that application accounts do not have.
 * - mysqlbinlog rejects a character set in [client]. Other MySQL clients take it from the pod's locale.
 */
export const TOOLBOX_SETUP_SCRIPT = `set -e
if [ "$(id -u)" = 0 ] && ! command -v mydumper > /dev/null && command -v apt-get > /dev/null; then
  export DEBIAN_FRONTEND=noninteractive
  apt-get -q update
  apt-get -q -y --no-install-recommends install ${PACKAGES}
fi
umask 077
quoted() { printf '"%s"' "$(sed 's/[\\\\"]/\\\\&/g' "${TOOLBOX_CREDENTIALS_PATH}/$1")"; }
cd ${TOOLBOX_HOME}
cat > .my.cnf <<END
[client]
host=$PRIMARY
user=$(quoted username)
password=$(quoted password)
[client-mariadb]
ssl-enforce=1
ssl-verify-server-cert=0
END
database=$(cat ${TOOLBOX_CREDENTIALS_PATH}/database 2> /dev/null || true)
cat >> .my.cnf <<END
[mysql]
default-character-set=utf8mb4
database=$database
[mysqlimport]
default-character-set=utf8mb4
[mysqldump]
default-character-set=utf8mb4
single-transaction
no-tablespaces
set-gtid-purged=OFF
END
cat > .sysbench <<END
mysql-host=$PRIMARY
mysql-user="$(cat ${TOOLBOX_CREDENTIALS_PATH}/username)"
mysql-password="$(cat ${TOOLBOX_CREDENTIALS_PATH}/password)"
mysql-db=$database
END
if sysbench=$(command -v sysbench); then
  mkdir -p bin
  printf '#!/bin/sh\\nexec %s --config-file=${TOOLBOX_HOME}/.sysbench "$@"\\n' "$sysbench" > bin/sysbench
  chmod 700 bin/sysbench
fi
for tool in $(grep -l '^=item --host' /usr/bin/pt-* 2> /dev/null); do
  echo "host=$PRIMARY" > ".$(basename "$tool").conf"
done
echo recursion-method=none >> .pt-online-schema-change.conf
touch ready
`;

/** Keeps the container running until the pod is deleted. */
export const KEEP_ALIVE_SCRIPT = "trap 'exit 0' TERM INT; sleep infinity & wait";
