/**
 * Installs the library that mysqld preloads (holder.c), so that its connections close as soon as it dies and the
 * agent can share its port.
 */
import { join } from "node:path";
import { installLibrary } from "../../utils/installLibrary";
import compiled from "./holder.json";

/** Returns the library's path, or undefined if there is none for this architecture. */
export const installMemoryHolderLibrary = (directory: string): string | undefined =>
  installLibrary(join(directory, "holder.so"), compiled.libraries);
