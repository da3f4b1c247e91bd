import { access } from "node:fs/promises";

/** Like `existsSync`, but a slow disk does not block the event loop. */
export const pathExists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );
