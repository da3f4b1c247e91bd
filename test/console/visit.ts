/** Starts the console with a fake API server and opens it in a browser. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import type { Browser, Page } from "playwright-core";
import { openRoom } from "../../cli/console/server/room";
import { Warnings } from "../../cli/console/server/warnings";
import { Company } from "./company";

/** Generous, so that a busy machine does not fail the tests. */
const PATIENCE_MS = 180_000;

export interface Look {
  readonly width: number;
  readonly colorScheme: "light" | "dark";
}

export interface Visit {
  readonly company: Company;
  readonly page: Page;
  /** Script errors and error messages from the browser. */
  readonly complaints: readonly string[];
  /** Opens a console page by its URL fragment. */
  go(route: string): Promise<void>;
  end(): Promise<void>;
}

export async function visit(browser: Browser, look: Look, company = new Company()): Promise<Visit> {
  const warnings = new Warnings();
  company.warned = warnings.heard;
  const connection = { api: company, namespace: "retail", context: "test", contexts: ["test"] };
  const serving = await openRoom({
    connection,
    warnings,
    only: undefined,
    nowMs: company.nowMs,
    statements: async () => company.statements(),
  });
  const context = await browser.newContext({
    viewport: { width: look.width, height: 800 },
    colorScheme: look.colorScheme,
    locale: "en-GB",
    timezoneId: "UTC",
    reducedMotion: "reduce",
  });
  const page = await context.newPage();
  page.setDefaultTimeout(PATIENCE_MS);
  const complaints: string[] = [];
  page.on("pageerror", ({ message }) => complaints.push(message));
  page.on("console", (message) => {
    // The tests expect some 403 and 404 responses.
    const isRefusal = /status of (403|404)/.test(message.text());
    if (message.type() === "error" && !isRefusal) complaints.push(message.text());
  });
  await page.goto(serving.opening);
  const root = page.url();
  return {
    company,
    page,
    complaints,
    go: async (route) => void (await page.goto(`${root}#/${route}`)),
    end: async () => {
      await context.close();
      await serving.close();
    },
  };
}

interface Role {
  readonly rules?: readonly {
    readonly apiGroups: readonly string[];
    readonly resources: readonly string[];
    readonly verbs: readonly string[];
  }[];
}

/** Allows the requests that examples/policies/tenant.yaml allows. */
export function asTenant(): Company["mayDo"] {
  const file = join(__dirname, "..", "..", "examples", "policies", "tenant.yaml");
  const rules = (loadAll(readFileSync(file, "utf8")) as Role[]).flatMap((one) => one.rules ?? []);
  return (verb, resource) => {
    const [group = "", name = ""] = resource.startsWith("porpoise.dev/")
      ? resource.split("/")
      : ["", resource];
    return rules.some(
      ({ apiGroups, resources, verbs }) =>
        apiGroups.includes(group) && resources.includes(name) && verbs.includes(verb),
    );
  };
}

export const asOnlooker: Company["mayDo"] = (verb, resource) =>
  resource === "porpoise.dev/mysqlclusters" && ["get", "list"].includes(verb);
