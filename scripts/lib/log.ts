/** Prints progress, with one timed line per step. */

const started = Date.now();
const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** Prints a line with the time since the command began. */
export function logProgress(text: string): void {
  console.log(`[${formatSeconds(Date.now() - started).padStart(7)}] ${text}`);
}

/** Runs one step and prints how long it took; a failure is printed with the step's name and thrown again. */
export async function runLoggedStep<T>(name: string, work: () => Promise<T> | T): Promise<T> {
  const from = Date.now();
  try {
    const result = await work();
    logProgress(`${name} (${formatSeconds(Date.now() - from)})`);
    return result;
  } catch (cause) {
    logProgress(`${name}: failed after ${formatSeconds(Date.now() - from)}`);
    throw cause;
  }
}

/** Prints a progress line every 15 s during a long step. Returns a function that stops it. */
export function startProgressHeartbeat(name: string, detail: () => string = () => ""): () => void {
  const from = Date.now();
  const timer = setInterval(
    () => logProgress(`  … ${name}, ${formatSeconds(Date.now() - from)}${detail()}`),
    15_000,
  );
  return () => clearInterval(timer);
}
