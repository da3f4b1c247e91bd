/** The start page, which lists all clusters. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { age } from "../../plugin/frame/times";
import { listed, toneOfPhase } from "../../plugin/status/accessors";
import { waitsOf } from "../../plugin/status/waits";
import type { Overview } from "../model/wire";
import { Dot, Main, Notice, Trouble, Waiting } from "./parts";
import { clusterLink, linkTo } from "./routes";
import { useLook } from "./server";

const [OFTEN_MS, SELDOM_MS] = [3_000, 30_000];
/** With more clusters than this, each poll reads megabytes from the API server. */
const MANY = 200;

export function Clusters(): JSX.Element {
  const [everyMs, setEveryMs] = useState(OFTEN_MS);
  const { data, error } = useLook<Overview>("overview", everyMs);
  const clusters = data ? [...listed(data.clusters)].sort((a, b) => keyOf(a).localeCompare(keyOf(b))) : [];
  if (clusters.length > MANY && everyMs === OFTEN_MS) setEveryMs(SELDOM_MS);
  return (
    <Main>
      <header class="page-head">
        <h1>Clusters</h1>
        <a class="button strong" href={linkTo("new")}>
          New cluster
        </a>
      </header>
      <Trouble error={error} />
      {data?.narrowed !== undefined && <Notice>{data.narrowed}</Notice>}
      {!data && !error && <Waiting />}
      {data && clusters.length === 0 && (
        <div class="empty">
          <p>
            No MySQL clusters found{data.namespace === undefined ? "" : ` in namespace ${data.namespace}`}.
          </p>
          <a class="button" href={linkTo("new")}>
            Create a cluster
          </a>
        </div>
      )}
      <ul class="clusters">
        {clusters.map((cluster) => (
          <Card key={keyOf(cluster)} cluster={cluster} nowMs={data?.nowMs ?? 0} />
        ))}
      </ul>
    </Main>
  );
}

const keyOf = ({ metadata }: MySQLCluster): string => `${metadata.namespace}/${metadata.name}`;

function Card({ cluster, nowMs }: { readonly cluster: MySQLCluster; readonly nowMs: number }): JSX.Element {
  const { metadata, status = {} } = cluster;
  const { phase, ready, primary, lag, version, backup } = status;
  const waits = waitsOf(cluster);
  const last = age(backup?.last, nowMs);
  return (
    <li class="card">
      <a class="cover" href={clusterLink(cluster)}>
        <span class="name">{metadata.name}</span>
        <span class="namespace">{metadata.namespace}</span>
      </a>
      <p class="phase">
        <Dot tone={toneOfPhase(phase)} />
        {phase ?? "Not reconciled yet"}
      </p>
      <dl class="facts">
        <Fact name="Ready" value={ready ?? "unknown"} />
        <Fact name="Primary" value={primary ?? "none"} />
        <Fact name="Lag" value={lag ?? "–"} />
        <Fact name="Backup" value={last === undefined ? "none" : `${last} ago`} />
        <Fact name="MySQL" value={version ?? "unknown"} />
      </dl>
      {waits.length > 0 && <p class="waits">{waits.map(({ message }) => message).join(" ")}</p>}
    </li>
  );
}

const Fact = ({ name, value }: { readonly name: string; readonly value: string }): JSX.Element => (
  <div>
    <dt>{name}</dt>
    <dd>{value}</dd>
  </div>
);
