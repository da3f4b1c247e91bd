/** Describes a replica cluster's source, for both the `status` command and the console. */
import type { MySQLClusterStatus } from "../../../api/kinds/mysqlcluster";

type Row = readonly [name: string, text: string];

export function buildReplicationSourceRows({ replicaOf }: MySQLClusterStatus): readonly Row[] {
  if (replicaOf === undefined) return [];
  const { source = "unknown", state, lag, message, givenUp, secrets } = replicaOf;
  const facts = [source, state, lag && `${lag} behind`].filter((word) => word !== undefined).join(", ");
  const follows: Row = ["Replica of", message === undefined ? facts : `${facts}: ${message}`];
  const more = Object.entries({ Discarded: givenUp, Credentials: secrets });
  return [follows, ...more.flatMap(([name, text]): Row[] => (text === undefined ? [] : [[name, text]]))];
}
