/** Streams the result of a query as batches to load. */
import { Readable } from "node:stream";
import type { Connection } from "mysql2/promise";
import { getConnectionSocket, visitRows } from "../../lib/mysqlProtocol/mysql2Client";
import type { RowBatch, RowBatchBuilder } from "./rowEncoding";
import type { TableChecksum } from "./tableChecksum";

/** Reads about one batch ahead of the consumer. A consumer that stops early must close the connection. */
export function streamRowBatches(
  connection: Connection,
  sql: string,
  builder: RowBatchBuilder,
  checksum?: TableChecksum,
): AsyncIterable<RowBatch> {
  const socket = getConnectionSocket(connection);
  const batches = new Readable({ objectMode: true, highWaterMark: 1, read: () => void socket.resume() });
  visitRows(connection, sql, (row) => {
    checksum?.add(row);
    builder.add(row);
    if (builder.isFull && !batches.push(builder.take())) socket.pause();
  }).then(
    () => {
      const last = builder.take();
      if (last) batches.push(last);
      batches.push(null);
      socket.resume();
    },
    (error: Error) => batches.destroy(error),
  );
  return batches;
}
