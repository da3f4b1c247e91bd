/** Assembles the console from the HTTP server, the page and the API handlers. */
import type { PageFiles } from "../model/wire";
import { cluster, live, overview, statements, type Room } from "./answers";
import { actTold, doWish, tryWish } from "./doing";
import { serve, type Answering, type Serving } from "./server";

interface Choices {
  /** 0 selects a free port. */
  readonly port?: number;
  /** Defaults to the console's own page. */
  readonly files?: PageFiles;
}

export const openRoom = async (room: Room, { port, files }: Choices = {}): Promise<Serving> =>
  serve(files ?? (await loadPageFiles()), answersOf(room), port);

function answersOf(room: Room): Answering {
  return (path, query, body) => {
    if (path === "api/overview") return overview(room);
    if (path === "api/surroundings") return Promise.resolve({ context: room.connection.context });
    if (path === "api/cluster") return cluster(room, query);
    if (path === "api/live") return live(room, query);
    if (path === "api/statements") return statements(room, query);
    if (path === "api/act") return actTold(room, query);
    if (body === undefined) return undefined;
    if (path === "api/try") return tryWish(room, body);
    if (path === "api/do") return doWish(room, body);
    return undefined;
  };
}

/** The page's files as JSON, embedded at build time by `buildConsolePageDefine`. */
declare const PORPOISE_CONSOLE_PAGE: string;

/** In a checkout nothing is embedded, so the page is bundled on demand. */
async function loadPageFiles(): Promise<PageFiles> {
  if (typeof PORPOISE_CONSOLE_PAGE === "string") return JSON.parse(PORPOISE_CONSOLE_PAGE) as PageFiles;
  else return (await import("../bundle")).bundledPage();
}
