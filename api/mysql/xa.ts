/** Statements for prepared XA transactions. Pure. */

export const LIST_PREPARED_XA_SQL = "XA RECOVER CONVERT XID";

type PreparedRow = Readonly<Record<string, unknown>>;

/** In a row of LIST_PREPARED_XA_SQL, `data` is 0x followed by gtrid and bqual. Their lengths are in bytes. */
export function formatXid(row: PreparedRow): string {
  const data = String(row["data"]).replace(/^0x/i, "");
  const cut = 2 * Number(row["gtrid_length"]);
  return `X'${data.slice(0, cut)}',X'${data.slice(cut)}',${Number(row["formatID"])}`;
}

export const buildXaRollbackSql = (row: PreparedRow): string => `XA ROLLBACK ${formatXid(row)}`;
