/** Starts the server from which a dump or a restore of selected databases reads. */
import { startWithGrantTables } from "../dataDirectory/grantTables";
import { startMysqldOnCopy } from "../dataDirectory/inspectData";
import type { JobMysqldConfig, JobMysqldOptions } from "../job/mysqld";

const VIEWS_THAT_NEED_A_COMPONENT = `SELECT 1 FROM information_schema.views
  WHERE table_schema <> 'sys' AND REGEXP_LIKE(view_definition, '(md5|sha1?)[(]', 'i') LIMIT 1`;

/**
 * Since MySQL 9.6, MD5() and SHA1() come from a component. A server without grant tables loads no components and
 * cannot show a view that calls them, so it is restarted with grant tables. The copy must be discarded afterwards.
 */
export async function startDumpSourceServer(
  mysqld: JobMysqldConfig,
  datadir: string,
  options: JobMysqldOptions,
): ReturnType<typeof startMysqldOnCopy> {
  const opened = await startMysqldOnCopy(mysqld, datadir, options);
  try {
    if ((await opened.server.query(VIEWS_THAT_NEED_A_COMPONENT)).length === 0) return opened;
    await opened.server.stop();
  } catch (error) {
    await opened.server.kill();
    throw error;
  }
  return { ...opened, server: await startWithGrantTables({ mysqld, datadir, options }) };
}
