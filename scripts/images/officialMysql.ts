import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { LOCAL_IMAGE_NAMES } from "./names";
import { runHostCommand } from "../lib/run";
import { packImageLayer, writeOciLayout, type OciImageConfig } from "./oci";

/**
 * A stand-in for the official `mysql:9.7` image, for machines that cannot pull it. It has the binaries of
 * Porpoise's MySQL image in the layout of docker-library/mysql, 9.7/Dockerfile.oracle. Files that the
 * official image lacks are removed, so that anything that needs them fails. The stand-in uses Debian's glibc;
 * scripts/images/elf.test.ts checks compatibility with Oracle Linux's.
 */

/** The commands in the official image. It has no `ps`, `hostname`, `which`, `tar` or `perl`. */
const TOOLS = new Set(
  `bash sh sed grep egrep fgrep awk mawk find xargs openssl getent ldd locale iconv
  mysqld mysql mysqladmin mysqldump my_print_defaults
  [ b2sum base32 base64 basename basenc cat chcon chgrp chmod chown cksum comm cp csplit cut date dd df dir
  dircolors dirname du echo env expand expr factor false fmt fold groups head hostid id install join link ln
  logname ls md5sum mkdir mkfifo mknod mktemp mv nice nl nohup nproc numfmt od paste pathchk pinky pr printenv
  printf ptx pwd readlink realpath rm rmdir runcon seq sha1sum sha224sum sha256sum sha384sum sha512sum shred
  shuf sleep sort split stat stdbuf stty sum sync tac tail tee test timeout touch tr true truncate tsort tty
  uname unexpand uniq unlink users vdir wc who whoami yes chroot`.split(/\s+/),
);

const ABSENT = [
  "porpoise",
  "usr/share/zoneinfo",
  "usr/share/porpoise",
  "usr/lib/locale",
  "usr/lib/x86_64-linux-gnu/perl-base",
];

/**
 * The plugin directory that is compiled into Debian's binaries, and its replacement. The replacement must not
 * be longer, and resolves to /usr/lib64/mysql/plugin.
 */
const PLUGINS = { debian: "/usr/lib/mysql/plugin", official: "/lib64/mysql/plugin" } as const;

const MY_CNF = `[mysqld]
host-cache-size=0
skip-name-resolve
datadir=/var/lib/mysql
socket=/var/run/mysqld/mysqld.sock
secure-file-priv=/var/lib/mysql-files
user=mysql
pid-file=/var/run/mysqld/mysqld.pid

[client]
socket=/var/run/mysqld/mysqld.sock

!includedir /etc/mysql/conf.d/
`;

/** Porpoise's pods must never run the image's entrypoint. */
const ENTRYPOINT = "#!/usr/bin/env bash\necho 'the entrypoint of the image was run' >&2\nexit 1\n";

const CONFIG: OciImageConfig = {
  name: LOCAL_IMAGE_NAMES.official,
  env: [
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "MYSQL_MAJOR=9.7",
    "GOSU_VERSION=1.19",
  ],
  entrypoint: ["docker-entrypoint.sh"],
  cmd: ["mysqld"],
  volumes: ["/var/lib/mysql"],
};

/** Builds the stand-in in `dir` from the MySQL image's layer, and returns its OCI layout. */
export async function buildOfficialMysqlStandIn(dir: string, engineLayer: string): Promise<string> {
  const root = join(dir, "root");
  await unpackImageLayer(engineLayer, root);
  applyOfficialImageLayout(root);
  const layer = await packImageLayer(root, join(dir, "layer.tar"));
  rmSync(root, { recursive: true, force: true });
  return writeOciLayout(join(dir, "oci"), CONFIG, { layers: [layer] });
}

/** Unpacks the layer of a single-layer image as a root file system. */
export async function unpackImageLayer(layer: string, root: string): Promise<void> {
  mkdirSync(root, { recursive: true });
  await runHostCommand("tar", ["-C", root, "-xf", layer], { timeoutMs: 300_000 });
}

/** Rearranges the MySQL image's root file system to match the official image. */
export function applyOfficialImageLayout(root: string): void {
  const at = (path: string): string => join(root, path);
  const write = (path: string, text: string, mode = 0o644): void => {
    mkdirSync(dirname(at(path)), { recursive: true });
    writeFileSync(at(path), text, { mode });
  };
  for (const folder of ["usr/bin", "usr/sbin"])
    for (const name of readdirSync(at(folder)))
      if (!TOOLS.has(name)) rmSync(join(at(folder), name), { recursive: true, force: true });
  for (const path of ABSENT) rmSync(at(path), { recursive: true, force: true });
  for (const [name, program] of Object.entries({ sh: "bash", awk: "mawk" })) {
    rmSync(at(`usr/bin/${name}`), { force: true });
    symlinkSync(program, at(`usr/bin/${name}`));
  }
  mkdirSync(at("usr/lib64/mysql"), { recursive: true });
  renameSync(at("usr/lib/mysql/plugin"), at("usr/lib64/mysql/plugin"));
  rmSync(at("usr/lib/mysql"), { recursive: true });
  for (const program of ["usr/sbin/mysqld", "usr/bin/mysql", "usr/bin/mysqldump", "usr/bin/mysqladmin"])
    writeFileSync(
      at(program),
      replaceStringInBinary(readFileSync(at(program)), PLUGINS.debian, PLUGINS.official),
    );
  write("etc/my.cnf", MY_CNF);
  write("usr/local/bin/docker-entrypoint.sh", ENTRYPOINT, 0o755);
  for (const folder of ["etc/mysql/conf.d", "docker-entrypoint-initdb.d"])
    mkdirSync(at(folder), { recursive: true });
  rmSync(at("var/run"), { recursive: true, force: true });
  symlinkSync("../run", at("var/run"));
  for (const folder of ["var/lib/mysql", "run/mysqld"]) chmodSync(at(folder), 0o1777);
}

/**
 * Replaces every NUL-terminated occurrence of a string in a binary.
 * @throws if the string is not found, or the replacement is longer.
 */
export function replaceStringInBinary(program: Buffer, from: string, to: string): Buffer {
  const [old, fresh] = [Buffer.from(`${from}\0`), Buffer.alloc(from.length + 1)];
  if (to.length > from.length) throw new Error(`the replacement ${to} is longer than ${from}`);
  fresh.write(to);
  const changed = Buffer.from(program);
  let at = changed.indexOf(old);
  if (at < 0) throw new Error(`the binary does not contain ${from}`);
  for (; at >= 0; at = changed.indexOf(old, at)) fresh.copy(changed, at);
  return changed;
}
