/**
 * What a toolbox does when it starts: brings the tools where its image lacks them, and logs each of them in.
 * The password goes from the mounted Secret into files, never into an argument or the environment.
 */

/** Debian's own packages, with the client of our MySQL. */
const PACKAGES = "mysql-client mydumper sysbench percona-toolkit less";

export const HOME = "/toolbox";
export const LOGIN = "/login";

/**
 * In the environment: PRIMARY, the host. Tools on libmariadb encrypt only when told so, in a group that
 * MySQL's own do not read. sysbench reads no my.cnf, and some of Percona's take localhost unless their own
 * file names a host. To ask replicas for their lag, pt-online-schema-change would log in to each. mysqldump
 * with GTIDs wants rights that no application has. The character set is not in [client], because
 * mysqlbinlog rejects the option; MySQL's other clients take it from the locale of the pod.
 */
export const SETUP = `set -e
if [ "$(id -u)" = 0 ] && ! command -v mydumper > /dev/null && command -v apt-get > /dev/null; then
  export DEBIAN_FRONTEND=noninteractive
  apt-get -q update
  apt-get -q -y --no-install-recommends install ${PACKAGES}
fi
umask 077
quoted() { printf '"%s"' "$(sed 's/[\\\\"]/\\\\&/g' "${LOGIN}/$1")"; }
cd ${HOME}
cat > .my.cnf <<END
[client]
host=$PRIMARY
user=$(quoted username)
password=$(quoted password)
[client-mariadb]
ssl-enforce=1
ssl-verify-server-cert=0
END
database=$(cat ${LOGIN}/database 2> /dev/null || true)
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
mysql-user="$(cat ${LOGIN}/username)"
mysql-password="$(cat ${LOGIN}/password)"
mysql-db=$database
END
if sysbench=$(command -v sysbench); then
  mkdir -p bin
  printf '#!/bin/sh\\nexec %s --config-file=${HOME}/.sysbench "$@"\\n' "$sysbench" > bin/sysbench
  chmod 700 bin/sysbench
fi
for tool in $(grep -l '^=item --host' /usr/bin/pt-* 2> /dev/null); do
  echo "host=$PRIMARY" > ".$(basename "$tool").conf"
done
echo recursion-method=none >> .pt-online-schema-change.conf
touch ready
`;

/** A pod's first process ends with it, and not before. */
export const STAY = "trap 'exit 0' TERM INT; sleep infinity & wait";
