/** Assembles the console from the HTTP server, the page and the API handlers. */
import type { ConsolePageFiles } from "../model/wire";
import {
  handleClusterDetails,
  handleLiveMetrics,
  handleClusterList,
  handleSessions,
  handleTopQueries,
  type ConsoleDependencies,
} from "./readHandlers";
import { handleActionProgress, handleActionSubmit, handleActionDryRun } from "./runAction";
import { startConsoleServer, type ConsoleApiRouter, type RunningConsoleServer } from "./server";

interface ConsoleOptions {
  /** 0 selects a free port. */
  readonly port?: number;
  /** Defaults to the console's own page. */
  readonly files?: ConsolePageFiles;
}

export const startConsole = async (
  deps: ConsoleDependencies,
  { port, files }: ConsoleOptions = {},
): Promise<RunningConsoleServer> =>
  startConsoleServer(files ?? (await loadPageFiles()), createRouter(deps), port);

function createRouter(deps: ConsoleDependencies): ConsoleApiRouter {
  return (path, query, body) => {
    if (path === "api/overview") return handleClusterList(deps);
    if (path === "api/surroundings") return Promise.resolve({ context: deps.connection.context });
    if (path === "api/cluster") return handleClusterDetails(deps, query);
    if (path === "api/live") return handleLiveMetrics(deps, query);
    if (path === "api/statements") return handleTopQueries(deps, query);
    if (path === "api/sessions") return handleSessions(deps, query);
    if (path === "api/act") return handleActionProgress(deps, query);
    if (body === undefined) return undefined;
    if (path === "api/try") return handleActionDryRun(deps, body);
    if (path === "api/do") return handleActionSubmit(deps, body);
    return undefined;
  };
}

/** The page's files as JSON, embedded at build time by `buildConsolePageDefine`. */
declare const PORPOISE_CONSOLE_PAGE: string;

/** In a checkout nothing is embedded, so the page is bundled on demand. */
async function loadPageFiles(): Promise<ConsolePageFiles> {
  if (typeof PORPOISE_CONSOLE_PAGE === "string") return JSON.parse(PORPOISE_CONSOLE_PAGE) as ConsolePageFiles;
  else return (await import("../bundle")).bundleConsolePage();
}
