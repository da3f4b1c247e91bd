/**
 * Shows the most expensive queries. They load only on request, because each load runs a process in the pod.
 */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { duration, span, whole } from "../../plugin/top/figures";
import type { Dearest } from "../model/wire";
import { Section, Trouble } from "./parts";
import { ask, query, type Refusal } from "./server";

export function Statements({ cluster }: { readonly cluster: MySQLCluster }): JSX.Element {
  const { namespace = "", name } = cluster.metadata;
  const [data, setTold] = useState<Dearest>();
  const [error, setWhy] = useState<Refusal>();
  const [isAsking, setAsking] = useState(false);
  const look = async (): Promise<void> => {
    setAsking(true);
    try {
      setTold(await ask<Dearest>(`statements?${query({ namespace, name })}`));
      setWhy(undefined);
    } catch (error) {
      setWhy(error as Refusal);
    }
    setAsking(false);
  };
  return (
    <Section
      title="Most expensive queries"
      aside={data && `on the primary, in the last ${span(data.since, data.nowMs)}`}
    >
      <Trouble error={error} />
      {data && <List data={data} />}
      <p>
        <button type="button" disabled={isAsking} onClick={() => void look()}>
          {isAsking ? "Loading…" : data ? "Refresh" : "Load queries"}
        </button>
      </p>
    </Section>
  );
}

function List({ data: { statements, seconds } }: { readonly data: Dearest }): JSX.Element {
  if (statements.length === 0) return <p class="dim">No queries were recorded.</p>;
  return (
    <ol class="statements">
      {statements.map((one) => (
        <li key={`${one.digest} ${one.database}`}>
          <code>{one.text}</code>
          <p class="dim">
            {Math.round((100 * one.seconds) / Math.max(seconds, one.seconds, 1e-9))}% of total time:{" "}
            {whole(one.count)} {one.count === 1 ? "call" : "calls"}, average{" "}
            {duration(one.seconds / one.count)}, rows examined per call: {whole(one.rowsExamined / one.count)}
            {one.errors > 0 && `, errors: ${whole(one.errors)}`}
          </p>
        </li>
      ))}
    </ol>
  );
}
