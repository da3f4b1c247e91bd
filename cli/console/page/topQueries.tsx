/**
 * Shows the most expensive queries. They load only on request, because each load runs a process in the pod.
 */
import type { JSX } from "preact";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { formatQueryTime, formatStatisticsPeriod, formatInteger } from "../../plugin/top/statistics";
import type { TopQueriesResponse } from "../model/wire";
import { PageSection, ErrorBanner } from "./components";
import { buildQueryString, useLoadOnRequest } from "./client";

export function TopQueriesSection({ cluster }: { readonly cluster: MySQLCluster }): JSX.Element {
  const { namespace = "", name } = cluster.metadata;
  const { data, error, isLoading, load } = useLoadOnRequest<TopQueriesResponse>(
    `statements?${buildQueryString({ namespace, name })}`,
  );
  return (
    <PageSection
      title="Most expensive queries"
      aside={data && `on the primary, in the last ${formatStatisticsPeriod(data.since, data.nowMs)}`}
    >
      <ErrorBanner error={error} />
      {data && <QueryList data={data} />}
      <p>
        <button type="button" disabled={isLoading} onClick={load}>
          {isLoading ? "Loading…" : data ? "Refresh" : "Load queries"}
        </button>
      </p>
    </PageSection>
  );
}

function QueryList({ data: { statements, seconds } }: { readonly data: TopQueriesResponse }): JSX.Element {
  if (statements.length === 0) return <p class="dim">No queries were recorded.</p>;
  return (
    <ol class="statements">
      {statements.map((one) => (
        <li key={`${one.digest} ${one.database}`}>
          <code>{one.text}</code>
          <p class="dim">
            {Math.round((100 * one.seconds) / Math.max(seconds, one.seconds, 1e-9))}% of total time:{" "}
            {formatInteger(one.count)} {one.count === 1 ? "call" : "calls"}, average{" "}
            {formatQueryTime(one.seconds / one.count)}, rows examined per call:{" "}
            {formatInteger(one.rowsExamined / one.count)}
            {one.errors > 0 && `, errors: ${formatInteger(one.errors)}`}
          </p>
        </li>
      ))}
    </ol>
  );
}
