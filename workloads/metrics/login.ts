/**
 * Keeps the exporter's login up to date while it runs. The kubelet updates the Secret's files when the
 * password changes, and the exporter rereads its option file on request.
 */
import { readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DOLLAR_SIGN_ENV_VAR, type ExporterConfig } from "../../api/wire/metrics";

export interface MetricsLogin {
  readonly username: string;
  readonly password: string;
}

export async function readMountedLogin(folder: string): Promise<MetricsLogin> {
  const [username = "", password = ""] = await Promise.all(
    ["username", "password"].map((key) => readFile(join(folder, key), "utf8")),
  );
  return { username, password };
}

/**
 * mysqld_exporter expands `$NAME` in this file from the environment, so a dollar sign is written as a
 * variable that the container defines. Pure.
 */
export const buildExporterOptionFile = ({ username, password }: MetricsLogin, authority: string): string =>
  [
    "[client]",
    `user=${username}`,
    `password="${password.replaceAll("$", `\${${DOLLAR_SIGN_ENV_VAR}}`)}"`,
    `ssl-ca=${authority}`,
    "",
  ].join("\n");

export class ExporterLoginManager {
  private lastOptionFile = "";

  constructor(
    private readonly config: ExporterConfig,
    private readonly httpFetch: typeof fetch = fetch,
  ) {}

  /** Runs before each scrape. It costs two small reads if nothing has changed. */
  async refresh(): Promise<void> {
    const { account, authority, login, url } = this.config;
    const text = buildExporterOptionFile(await readMountedLogin(account), authority);
    if (text === this.lastOptionFile) return;
    await writeFile(`${login}.new`, text, { mode: 0o600 });
    await rename(`${login}.new`, login);
    const answer = await this.httpFetch(`${url}/-/reload`, { method: "POST" });
    if (!answer.ok)
      throw new Error(`mysqld_exporter failed to reload its credentials: HTTP ${answer.status}`);
    this.lastOptionFile = text;
  }
}
