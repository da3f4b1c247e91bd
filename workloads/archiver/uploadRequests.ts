/** Notices when a restore asks for an upload before the interval ends (ADR 0108). */
import { readFileSync } from "node:fs";

/** The session asks after every packet that it receives. */
const READ_INTERVAL_MS = 500;

/** Returns a function that is true once after each change of the file. A missing file is no request. */
export function watchUploadRequests(file: string): () => boolean {
  let [known, readAtMs] = ["", -Infinity];
  return () => {
    if (performance.now() - readAtMs < READ_INTERVAL_MS) return false;
    readAtMs = performance.now();
    const before = known;
    try {
      known = readFileSync(file, "utf8");
    } catch {
      return false;
    }
    return known !== before;
  };
}
