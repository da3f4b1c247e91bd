/** MySQL Router's container as a process, as Debian packages it. */
import type { ChildProcess } from "node:child_process";
import { chmod, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { PROXY_PORTS, type RouterConfig } from "../../api/wire/proxy";
import type { Proxy } from "../../capabilities/proxy/kind";
import { hasRsaKey } from "../../capabilities/proxy/reconcile";
import { routerConfig, routerStart } from "../../capabilities/proxy/router/config";
import type { TlsRules } from "../../capabilities/proxy/tlsRules";
import type { Started } from "../monitoring/processes";
import { ROUTER } from "./packages";

/** What our program is told of the doors at this address. */
export const routerDoors = (host: string): RouterConfig => ({
  asked: `${host}:${PROXY_PORTS.asked}`,
  write: `${host}:${PROXY_PORTS.write}`,
  read: `${host}:${PROXY_PORTS.read}`,
});

export interface RouterPlace {
  readonly host: string;
  /** Of the proxy's pod. */
  readonly folder: string;
  /** With the certificate of MySQL's port. */
  readonly tls: string;
  readonly proxy: Proxy;
  readonly tlsRules: TlsRules;
}

const quoted = (words: readonly string[]): string => words.map((word) => `'${word}'`).join(" ");

/** The programs by the names that the official image has for them. */
async function programsIn(folder: string): Promise<string> {
  const bin = join(folder, "bin");
  await mkdir(bin, { recursive: true });
  const plugins = `--DEFAULT.plugin_folder=${ROUTER.file("usr/lib/mysqlrouter/plugin")}`;
  for (const [name, further] of [
    ["mysqlrouter", [plugins]],
    ["mysqlrouter_keyring", []],
  ] as const) {
    const command = quoted([...ROUTER.program(`usr/bin/${name}`), ...further]);
    await writeFile(join(bin, name), `#!/bin/sh\nexec ${command} "$@"\n`);
    await chmod(join(bin, name), 0o755);
  }
  return bin;
}

/** @returns how to start it, again and again */
export async function routerIn(
  started: Started,
  { host, folder, tls, proxy, tlsRules }: RouterPlace,
): Promise<() => ChildProcess> {
  const bin = await programsIn(folder);
  const [file, run] = [join(folder, "router.conf"), join(folder, "router")];
  const pem = await readFile(join(tls, "tls.crt"), "utf8");
  const certificate = { digest: "", isOthers: false, hasRsaKey: hasRsaKey(pem) };
  await writeFile(file, routerConfig(proxy, { run, tls, certificate, tlsRules }));
  const command = routerStart({ file, run, listen: host, asked: routerDoors(host).asked, tlsRules });
  const env = { PATH: `${bin}:${process.env["PATH"] ?? ""}` };
  return () => started.run(`router-${host}`, ["sh", "-c", command], env);
}
