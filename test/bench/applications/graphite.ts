/**
 * Graphite's web application uses Python, Django and mysqlclient, with a persistent connection per thread.
 * The simulated users post events.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  ApplicationChroot,
  ACCOUNT_SECRET_MOUNT_PATH,
  type WebApplication,
  type DriverSettingsProfile,
  type RunningWebsite,
} from "./application";
import { prepareDebianChroot } from "../../kit/applications/packages";
import type { ApplicationLogin, ApplicationTestCluster } from "../../kit/applications/target";

/** libxcb1-dev provides the library name that Graphite looks up when ldconfig has not run. */
const PACKAGES = ["graphite-web", "python3-mysqldb", "gunicorn", "libxcb1-dev"];
const PORT = 8802;
const SETTINGS_PATH = "etc/graphite/local_settings.py";
const ENV = {
  DJANGO_SETTINGS_MODULE: "graphite.settings",
  GRAPHITE_SETTINGS_MODULE: "made",
  PYTHONPATH: "/etc/graphite",
};

export const graphiteApplication: WebApplication = {
  name: "Graphite",

  async install(target) {
    const root = await prepareChroot(target, "as installed");
    await root.run(["graphite-manage", "migrate", "--run-syncdb", "--noinput"], ENV);
  },

  async start(target, settings) {
    const root = await prepareChroot(target, settings);
    const workers = ["--workers", "2", "--threads", "4", "--worker-class", "gthread"];
    const command = ["gunicorn", "--bind", `${target.listenAddress}:${PORT}`, ...workers, "graphite.wsgi"];
    const stop = await root.startServer("graphite", command, { port: PORT, env: ENV });
    return { ...createSiteClient(`http://${target.listenAddress}:${PORT}/events/`, target), stop };
  },
};

async function prepareChroot(
  target: ApplicationTestCluster,
  settings: DriverSettingsProfile,
): Promise<ApplicationChroot> {
  const root = new ApplicationChroot(await prepareDebianChroot("graphite", PACKAGES), target);
  const packaged = readFileSync(join(root.dir, SETTINGS_PATH), "utf8");
  root.writeFile("etc/graphite/made.py", `${packaged}\n${renderDjangoSettings(target.login, settings)}`);
  return root;
}

function renderDjangoSettings(
  { username, password, database, host, port }: ApplicationLogin,
  settings: DriverSettingsProfile,
): string {
  const tuned = `
  'CONN_HEALTH_CHECKS': True,
  'OPTIONS': {'ssl': {'ca': '${ACCOUNT_SECRET_MOUNT_PATH}/ca.crt'}, 'connect_timeout': 1, 'read_timeout': 5, 'write_timeout': 5},`;
  return `SECRET_KEY = 'not-a-secret'
LOG_DIR = '/tmp'
DATABASES = {'default': {
  'ENGINE': 'django.db.backends.mysql', 'NAME': '${database}', 'USER': '${username}',
  'PASSWORD': '${password}', 'HOST': '${host}', 'PORT': '${port}',
  'CONN_MAX_AGE': 600,${settings === "as installed" ? "" : tuned}
}}
`;
}

const createSiteClient = (
  eventsUrl: string,
  target: ApplicationTestCluster,
): Omit<RunningWebsite, "stop"> => ({
  async post(_user, text, signal) {
    const response = await fetch(eventsUrl, {
      method: "POST",
      body: JSON.stringify({ what: text, tags: "" }),
      signal,
    });
    const body = await response.text();
    return response.ok ? undefined : `${response.status} ${body.replace(/<[^>]*>|\s+/g, " ").slice(0, 200)}`;
  },
  async listPosts() {
    const rows = await target.query("SELECT what FROM events_event");
    return rows.map(({ what }) => String(what));
  },
});
