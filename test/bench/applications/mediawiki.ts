/**
 * MediaWiki uses PHP and mysqli, with one connection per request. Each simulated user appends lines to a
 * page.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  ApplicationChroot,
  ACCOUNT_SECRET_MOUNT_PATH,
  formatHostAndPort,
  type WebApplication,
  type DriverSettingsProfile,
  type RunningWebsite,
} from "./application";
import { prepareDebianChroot } from "../../kit/applications/packages";
import { setUpPhp } from "../../kit/applications/php";
import type { ApplicationTestCluster } from "../../kit/applications/target";

const PACKAGES = ["mediawiki", "php-cli", "php-mysql", "php-mbstring", "php-xml", "php-intl"];
const HOME = "/usr/share/mediawiki";
const CONFIG_DIR = "/tmp/wiki";
const PORT = 8801;

export const mediawikiApplication: WebApplication = {
  name: "MediaWiki",

  async install(target) {
    const root = await prepareChroot(target);
    const { login, listenAddress } = target;
    root.writeFile(join(CONFIG_DIR, "password"), login.password);
    await root.run([
      "php",
      `${HOME}/maintenance/install.php`,
      "--dbtype=mysql",
      `--dbserver=${formatHostAndPort(login)}`,
      ...[`--dbname=${login.database}`, `--dbuser=${login.username}`, `--dbpassfile=${CONFIG_DIR}/password`],
      `--server=http://${listenAddress}:${PORT}`,
      "--scriptpath=",
      `--confpath=${CONFIG_DIR}`,
      "--pass=not-a-secret-1",
      ...["Wiki", "Admin"],
    ]);
  },

  async start(target, settings) {
    const root = await prepareChroot(target);
    const installedSettings = readFileSync(join(root.dir, CONFIG_DIR, "LocalSettings.php"), "utf8");
    const file = join(CONFIG_DIR, `${slug(settings)}.php`);
    root.writeFile(
      file,
      `${installedSettings}\n${NO_RATE_LIMITS}${renderDatabaseSettings(target, settings)}`,
    );
    const env = { MW_CONFIG_FILE: file, PHP_CLI_SERVER_WORKERS: "6" };
    const address = `${target.listenAddress}:${PORT}`;
    const command = ["php", "-d", "opcache.enable_cli=1", "-S", address, "-t", HOME];
    const stop = await root.startServer("mediawiki", command, { port: PORT, env });
    return { ...createSiteClient(`http://${address}/api.php`), stop };
  },
};

const slug = (settings: DriverSettingsProfile): string => settings.replace(/\W/g, "-");

async function prepareChroot(target: ApplicationTestCluster): Promise<ApplicationChroot> {
  const root = new ApplicationChroot(await prepareDebianChroot("mediawiki", PACKAGES), target);
  setUpPhp(root.dir);
  return root;
}

/** MediaWiki's edit rate limit would distort the measurement. */
const NO_RATE_LIMITS = "$wgRateLimits = [];\n$wgMainCacheType = CACHE_NONE;\n";

function renderDatabaseSettings({ login }: ApplicationTestCluster, settings: DriverSettingsProfile): string {
  if (settings === "as installed") return "";
  const { username, database } = login;
  return `$wgDBservers = [ [
  'type' => 'mysql', 'host' => '${formatHostAndPort(login)}', 'dbname' => '${database}',
  'user' => '${username}', 'password' => file_get_contents('${ACCOUNT_SECRET_MOUNT_PATH}/password'), 'load' => 1, 'flags' => DBO_DEFAULT,
  'ssl' => true, 'sslCAFile' => '${ACCOUNT_SECRET_MOUNT_PATH}/ca.crt', 'connectTimeout' => 1, 'receiveTimeout' => 5,
] ];
`;
}

const formatPageTitle = (user: number): string => `Notes of user ${user}`;

interface ApiResponse {
  readonly edit?: { readonly result: string };
  readonly error?: { readonly code: string; readonly info: string };
  readonly query?: { readonly pages: readonly { readonly revisions?: readonly Revision[] }[] };
}
interface Revision {
  readonly slots: { readonly main: { readonly content: string } };
}

function createSiteClient(api: string): Omit<RunningWebsite, "stop"> {
  const callApi = async (parameters: Record<string, string>, signal?: AbortSignal): Promise<Response> =>
    fetch(api, {
      method: "POST",
      body: new URLSearchParams({ format: "json", formatversion: "2", ...parameters }),
      signal,
    });
  return {
    async post(user, text, signal) {
      // Anonymous users have a fixed edit token.
      const edit = { action: "edit", title: formatPageTitle(user), appendtext: `\n* ${text}`, token: "+\\" };
      const response = await callApi(edit, signal);
      const body = await response.text();
      const answer = body.startsWith("{") ? (JSON.parse(body) as ApiResponse) : {};
      if (answer.edit?.result === "Success") return undefined;
      return answer.error?.code ?? `${response.status} ${body.replace(/<[^>]*>|\s+/g, " ").slice(0, 200)}`;
    },
    async listPosts(users) {
      const titles = Array.from({ length: users }, (_, user) => formatPageTitle(user)).join("|");
      const parameters = { action: "query", prop: "revisions", rvprop: "content", rvslots: "main", titles };
      const { query } = (await (await callApi(parameters)).json()) as ApiResponse;
      const contents = (query?.pages ?? []).flatMap(({ revisions = [] }) =>
        revisions.map(({ slots }) => slots.main.content),
      );
      return contents.flatMap((content) => [...content.matchAll(/^\* (.+)$/gm)].map((line) => line[1] ?? ""));
    },
  };
}
