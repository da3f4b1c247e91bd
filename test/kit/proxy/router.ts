/** Runs Debian's MySQL Router as a process, in place of its container. */
import type { ChildProcess } from "node:child_process";
import { chmod, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { PROXY_PORTS, type RouterMetadataConfig } from "../../../api/wire/proxy";
import type { ProxySpec } from "../../../capabilities/network/proxy/kind";
import { hasRsaKey } from "../../../capabilities/network/proxy/reconcile";
import { buildRouterConfig, buildRouterStartScript } from "../../../capabilities/network/proxy/router/config";
import type { TlsRules } from "../../../capabilities/network/proxy/tlsRules";
import type { TestProcessGroup } from "../monitoring/processes";
import { TESTED_MYSQL_VERSION } from "../process/mysqlPackage";
import { MYSQL_ROUTER_PACKAGES } from "./packages";

/** Builds the sidecar's MySQL Router configuration for a pod at `host`. */
export const buildRouterListenerAddresses = (host: string): RouterMetadataConfig => ({
  metadataAddress: `${host}:${PROXY_PORTS.routerMetadata}`,
  primaryAddress: `${host}:${PROXY_PORTS.routerWrite}`,
  replicaAddress: `${host}:${PROXY_PORTS.routerRead}`,
});

export interface MysqlRouterProcessOptions {
  readonly host: string;
  /** The proxy pod's directory. */
  readonly folder: string;
  /** The directory that contains the MySQL server certificate. */
  readonly tls: string;
  readonly proxy: ProxySpec;
  readonly tlsRules: TlsRules;
}

const quoteShellArguments = (args: readonly string[]): string => args.map((arg) => `'${arg}'`).join(" ");

/** Writes wrapper scripts with the program names of the official image, and returns their directory. */
async function writeWrapperScripts(folder: string): Promise<string> {
  const bin = join(folder, "bin");
  await mkdir(bin, { recursive: true });
  const plugins = `--DEFAULT.plugin_folder=${MYSQL_ROUTER_PACKAGES.resolvePath("usr/lib/mysqlrouter/plugin")}`;
  for (const [name, further] of [
    ["mysqlrouter", [plugins]],
    ["mysqlrouter_keyring", []],
  ] as const) {
    const command = quoteShellArguments([
      ...MYSQL_ROUTER_PACKAGES.buildCommand(`usr/bin/${name}`),
      ...further,
    ]);
    await writeFile(join(bin, name), `#!/bin/sh\nexec ${command} "$@"\n`);
    await chmod(join(bin, name), 0o755);
  }
  return bin;
}

/** Writes the configuration and returns a function that starts or restarts MySQL Router. */
export async function prepareMysqlRouter(
  processes: TestProcessGroup,
  { host, folder, tls: tlsDirectory, proxy, tlsRules }: MysqlRouterProcessOptions,
): Promise<() => ChildProcess> {
  const bin = await writeWrapperScripts(folder);
  const [configFile, runDirectory] = [join(folder, "router.conf"), join(folder, "router")];
  const pem = await readFile(join(tlsDirectory, "tls.crt"), "utf8");
  const certificate = { digest: "", isExternal: false, hasRsaKey: hasRsaKey(pem) };
  await writeFile(
    configFile,
    buildRouterConfig(proxy, {
      runDirectory,
      tlsDirectory,
      certificate,
      tlsRules,
      mysqlVersion: TESTED_MYSQL_VERSION,
    }),
  );
  const command = buildRouterStartScript({
    configFile,
    runDirectory,
    listen: host,
    metadataAddress: buildRouterListenerAddresses(host).metadataAddress,
    tlsRules,
  });
  const env = { PATH: `${bin}:${process.env["PATH"] ?? ""}` };
  return () => processes.run(`router-${host}`, ["sh", "-c", command], env);
}
