/**
 * Graphite's web application uses Python, Django and mysqlclient, with a persistent connection per thread.
 * The simulated users post events.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Root, SECRET, type Application, type Settings, type Site } from "./application";
import { rootOf } from "../../testkit/applications/packages";
import type { Login, Target } from "../../testkit/applications/target";

/** libxcb1-dev provides the library name that Graphite looks up when ldconfig has not run. */
const PACKAGES = ["graphite-web", "python3-mysqldb", "gunicorn", "libxcb1-dev"];
const PORT = 8802;
const SETTINGS = "etc/graphite/local_settings.py";
const ENV = {
  DJANGO_SETTINGS_MODULE: "graphite.settings",
  GRAPHITE_SETTINGS_MODULE: "made",
  PYTHONPATH: "/etc/graphite",
};

export const graphite: Application = {
  name: "Graphite",

  async install(target) {
    const root = await open(target, "as installed");
    await root.run(["graphite-manage", "migrate", "--run-syncdb", "--noinput"], ENV);
  },

  async start(target, settings) {
    const root = await open(target, settings);
    const workers = ["--workers", "2", "--threads", "4", "--worker-class", "gthread"];
    const command = ["gunicorn", "--bind", `${target.listen}:${PORT}`, ...workers, "graphite.wsgi"];
    const stop = await root.serve("graphite", command, { port: PORT, env: ENV });
    return { ...site(`http://${target.listen}:${PORT}/events/`, target), stop };
  },
};

async function open(target: Target, settings: Settings): Promise<Root> {
  const root = new Root(await rootOf("graphite", PACKAGES), target);
  const packaged = readFileSync(join(root.dir, SETTINGS), "utf8");
  root.write("etc/graphite/made.py", `${packaged}\n${settingsOf(target.login, settings)}`);
  return root;
}

function settingsOf({ username, password, database, host, port }: Login, settings: Settings): string {
  const tuned = `
  'CONN_HEALTH_CHECKS': True,
  'OPTIONS': {'ssl': {'ca': '${SECRET}/ca.crt'}, 'connect_timeout': 1, 'read_timeout': 5, 'write_timeout': 5},`;
  return `SECRET_KEY = 'not-a-secret'
LOG_DIR = '/tmp'
DATABASES = {'default': {
  'ENGINE': 'django.db.backends.mysql', 'NAME': '${database}', 'USER': '${username}',
  'PASSWORD': '${password}', 'HOST': '${host}', 'PORT': '${port}',
  'CONN_MAX_AGE': 600,${settings === "as installed" ? "" : tuned}
}}
`;
}

const site = (events: string, target: Target): Omit<Site, "stop"> => ({
  async post(_user, text, signal) {
    const response = await fetch(events, {
      method: "POST",
      body: JSON.stringify({ what: text, tags: "" }),
      signal,
    });
    const said = await response.text();
    return response.ok ? undefined : `${response.status} ${said.replace(/<[^>]*>|\s+/g, " ").slice(0, 200)}`;
  },
  async posts() {
    const rows = await target.query("SELECT what FROM events_event");
    return rows.map(({ what }) => String(what));
  },
});
