/**
 * MediaWiki uses PHP and mysqli, with one connection per request. Each simulated user appends lines to a
 * page.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Root, SECRET, serverOf, type Application, type Settings, type Site } from "./application";
import { rootOf } from "../../testkit/applications/packages";
import { setUpPhp } from "../../testkit/applications/php";
import type { Target } from "../../testkit/applications/target";

const PACKAGES = ["mediawiki", "php-cli", "php-mysql", "php-mbstring", "php-xml", "php-intl"];
const HOME = "/usr/share/mediawiki";
const MADE = "/tmp/wiki";
const PORT = 8801;

export const mediawiki: Application = {
  name: "MediaWiki",

  async install(target) {
    const root = await open(target);
    const { login, listen } = target;
    root.write(join(MADE, "password"), login.password);
    await root.run([
      ...["php", `${HOME}/maintenance/install.php`, "--dbtype=mysql", `--dbserver=${serverOf(login)}`],
      ...[`--dbname=${login.database}`, `--dbuser=${login.username}`, `--dbpassfile=${MADE}/password`],
      ...[
        `--server=http://${listen}:${PORT}`,
        "--scriptpath=",
        `--confpath=${MADE}`,
        "--pass=not-a-secret-1",
      ],
      ...["Wiki", "Admin"],
    ]);
  },

  async start(target, settings) {
    const root = await open(target);
    const made = readFileSync(join(root.dir, MADE, "LocalSettings.php"), "utf8");
    root.write(join(MADE, `${slug(settings)}.php`), `${made}\n${OPEN_TO_ALL}${serversOf(target, settings)}`);
    const env = { MW_CONFIG_FILE: join(MADE, `${slug(settings)}.php`), PHP_CLI_SERVER_WORKERS: "6" };
    const command = ["php", "-d", "opcache.enable_cli=1", "-S", `${target.listen}:${PORT}`, "-t", HOME];
    const stop = await root.serve("mediawiki", command, { port: PORT, env });
    return { ...site(`http://${target.listen}:${PORT}/api.php`), stop };
  },
};

const slug = (settings: Settings): string => settings.replace(/\W/g, "-");

async function open(target: Target): Promise<Root> {
  const root = new Root(await rootOf("mediawiki", PACKAGES), target);
  setUpPhp(root.dir);
  return root;
}

/** MediaWiki's edit rate limit would distort the measurement. */
const OPEN_TO_ALL = "$wgRateLimits = [];\n$wgMainCacheType = CACHE_NONE;\n";

function serversOf({ login }: Target, settings: Settings): string {
  if (settings === "as installed") return "";
  const { username, database } = login;
  return `$wgDBservers = [ [
  'type' => 'mysql', 'host' => '${serverOf(login)}', 'dbname' => '${database}',
  'user' => '${username}', 'password' => file_get_contents('${SECRET}/password'), 'load' => 1, 'flags' => DBO_DEFAULT,
  'ssl' => true, 'sslCAFile' => '${SECRET}/ca.crt', 'connectTimeout' => 1, 'receiveTimeout' => 5,
] ];
`;
}

const pageOf = (user: number): string => `Notes of user ${user}`;

interface Answer {
  readonly edit?: { readonly result: string };
  readonly error?: { readonly code: string; readonly info: string };
  readonly query?: { readonly pages: readonly { readonly revisions?: readonly Revision[] }[] };
}
interface Revision {
  readonly slots: { readonly main: { readonly content: string } };
}

function site(api: string): Omit<Site, "stop"> {
  const ask = async (parameters: Record<string, string>, signal?: AbortSignal): Promise<Response> =>
    fetch(api, {
      method: "POST",
      body: new URLSearchParams({ format: "json", formatversion: "2", ...parameters }),
      signal,
    });
  return {
    async post(user, text, signal) {
      // Anonymous users have a fixed edit token.
      const edit = { action: "edit", title: pageOf(user), appendtext: `\n* ${text}`, token: "+\\" };
      const response = await ask(edit, signal);
      const said = await response.text();
      const answer = said.startsWith("{") ? (JSON.parse(said) as Answer) : {};
      if (answer.edit?.result === "Success") return undefined;
      return answer.error?.code ?? `${response.status} ${said.replace(/<[^>]*>|\s+/g, " ").slice(0, 200)}`;
    },
    async posts(users) {
      const titles = Array.from({ length: users }, (_, user) => pageOf(user)).join("|");
      const wanted = { action: "query", prop: "revisions", rvprop: "content", rvslots: "main", titles };
      const { query } = (await (await ask(wanted)).json()) as Answer;
      const contents = (query?.pages ?? []).flatMap(({ revisions = [] }) =>
        revisions.map(({ slots }) => slots.main.content),
      );
      return contents.flatMap((content) => [...content.matchAll(/^\* (.+)$/gm)].map((line) => line[1] ?? ""));
    },
  };
}
