import { delimiter } from "node:path";

/** The PATH without the directories that npm adds, so that `node` is the system's and not the checkout's. */
export const getPathWithoutNodeModules = (): string =>
  (process.env["PATH"] ?? "")
    .split(delimiter)
    .filter((directory) => !directory.includes("node_modules"))
    .join(delimiter);
