import { test, type TestFunction } from "vitest";

/**
 * Returns a replacement for `test` that skips the test on other systems than Linux. It adds `reason` to the
 * title of a skipped test, so that the summary shows it.
 */
export const testOnLinux =
  (reason: string) =>
  (title: string, run: TestFunction): void => {
    const isLinux = process.platform === "linux";
    test.runIf(isLinux)(isLinux ? title : `${title} (needs Linux: ${reason})`, run);
  };
