/** A real browser: Debian's chromium, or the one that PORPOISE_BROWSER names. */
import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";
import { chromium, type Browser, type Page } from "playwright-core";

const NAMES = ["chromium", "chromium-browser", "google-chrome"];

function findBrowserExecutable(): string {
  const named = process.env["PORPOISE_BROWSER"];
  if (named !== undefined) return named;
  const directories = (process.env["PATH"] ?? "").split(delimiter);
  const found = directories
    .flatMap((directory) => NAMES.map((name) => join(directory, name)))
    .find(isExecutable);
  if (found !== undefined) return found;
  throw new Error(
    "Chromium was not found. Run apt-get install chromium, or set PORPOISE_BROWSER to its path",
  );
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Stops the browser from contacting anything but the console's server. */
const BROWSER_FLAGS = [
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

export const startBrowser = (): Promise<Browser> =>
  chromium.launch({ executablePath: findBrowserExecutable(), args: BROWSER_FLAGS });

/** Less than the space between two sections, so that no part of the next heading is visible. */
const BOTTOM_MARGIN_PX = 20;

/** Takes a picture of the whole page, or from its top to the end of the section with the given heading. */
export async function takeScreenshot(page: Page, lastSection?: string): Promise<Buffer> {
  const options = { animations: "disabled", fullPage: true } as const;
  if (lastSection === undefined) return page.screenshot(options);
  const section = await page.getByRole("region", { name: lastSection }).boundingBox();
  const viewport = page.viewportSize();
  if (!section || !viewport) throw new Error(`the section ${lastSection} is not visible`);
  const height = Math.ceil(section.y + section.height) + BOTTOM_MARGIN_PX;
  return page.screenshot({ ...options, clip: { x: 0, y: 0, width: viewport.width, height } });
}
