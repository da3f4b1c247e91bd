/**
 * Takes the screenshots for docs/console.md and checks their size. Set PICTURES=1 to update them in docs/.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startBrowser, takeScreenshot } from "./browser";
import { openConsoleSession, type BrowserDisplayOptions, type ConsoleBrowserSession } from "./session";

const ROOT = join(__dirname, "..", "..");
const FOLDER = process.env["PICTURES"] ? join(ROOT, "docs", "console") : join(ROOT, "out", "console");
const MAX_SCREENSHOT_BYTES = 150_000;
const SHOP = "cluster/retail/shop";

let browser: Browser;
beforeAll(async () => {
  mkdirSync(FOLDER, { recursive: true });
  browser = await startBrowser();
});
afterAll(() => browser?.close());

/** Advances the page's clock and the fake API server's clock together. */
async function fastForward(minutes: number, { page, api }: ConsoleBrowserSession): Promise<void> {
  for (let second = 0; second < minutes * 60; second += 2) {
    api.simulatedElapsedMs += 2_000;
    const answer = page.waitForResponse((response) => response.url().includes("api/live"));
    await page.clock.runFor(2_000);
    await answer;
  }
}

interface Picture {
  readonly name: string;
  readonly route: string;
  readonly display: BrowserDisplayOptions;
  /** The heading of the last section in the picture. Without it, the picture shows the whole page. */
  readonly lastSection?: string;
  /** The simulated time for which the page collects metrics before the screenshot. */
  readonly warmUpMinutes?: number;
  readonly expectedText: string;
}

const PICTURES: readonly Picture[] = [
  {
    name: "cluster",
    route: SHOP,
    display: { width: 1100, colorScheme: "light" },
    lastSection: "Recovery window",
    warmUpMinutes: 4,
    expectedText: "Commit latency",
  },
  {
    name: "restore",
    route: `${SHOP}/restore?at=2026-11-20T09:41:00Z`,
    expectedText: "is restored from backup",
    display: { width: 1100, colorScheme: "light" },
  },
  {
    name: "phone",
    route: SHOP,
    display: { width: 360, colorScheme: "dark" },
    lastSection: "Members",
    expectedText: "Commit latency",
  },
];

test.each(PICTURES)(
  "the $name screenshot is within the size limit",
  async ({ name, route, display, lastSection, warmUpMinutes = 0, expectedText }) => {
    const session = await openConsoleSession(browser, display);
    const { page } = session;
    if (warmUpMinutes > 0) await page.clock.install();
    await session.navigate(route);
    await page.reload();
    await page.getByText(expectedText).waitFor();
    await fastForward(warmUpMinutes, session);
    const picture = await takeScreenshot(page, lastSection);
    writeFileSync(join(FOLDER, `${name}.png`), picture);
    expect(picture.length).toBeLessThan(MAX_SCREENSHOT_BYTES);
    await session.close();
  },
);
