/** The details page of one cluster. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { age } from "../../plugin/frame/times";
import { toneOfPhase } from "../../plugin/status/accessors";
import { followsRows } from "../../plugin/status/follows";
import { waitsOf } from "../../plugin/status/waits";
import { remember } from "../model/rates";
import type { ClusterFacts, Live } from "../model/wire";
import { Curves } from "./curves";
import { Members } from "./members";
import { Dot, Main, Notice, Section, Time, Trouble, Waiting } from "./parts";
import { Restorable } from "./restorable";
import { clusterLink, type Route } from "./routes";
import { query, useLook } from "./server";
import { Statements } from "./statements";
import { TimeLine } from "./timeline";

export function Cluster({ route }: { readonly route: Route }): JSX.Element {
  const { namespace, name } = route;
  const words = query({ namespace, name });
  const { data: facts, error } = useLook<ClusterFacts>(`cluster?${words}`, LOOK_MS);
  const { data: live } = useLook<Live>(`live?${words}`, 2_000);
  const [looks, setLooks] = useState<readonly Live[]>([]);
  useEffect(() => setLooks([]), [words]);
  useEffect(() => {
    if (live) setLooks((before) => remember(before, live));
  }, [live]);
  return (
    <Main>
      <nav class="crumbs" aria-label="Breadcrumb">
        <a href="#/">Clusters</a>
        <span>{namespace}</span>
      </nav>
      <header class="page-head">
        <h1>{name}</h1>
        {facts && <Phase facts={facts} />}
      </header>
      <Trouble error={error} />
      {!facts && !error && <Waiting />}
      {facts && <Whole facts={facts} looks={looks} />}
    </Main>
  );
}

function Phase({ facts: { cluster } }: { readonly facts: ClusterFacts }): JSX.Element {
  const { phase, ready, quorum } = cluster.status ?? {};
  return (
    <p class="phase">
      <Dot tone={toneOfPhase(phase)} />
      {phase ?? "Not reconciled yet"}
      {ready !== undefined && <span class="dim">{ready} instances ready</span>}
      {quorum && (
        <span class="dim">
          {quorum.alive ?? "?"} of {quorum.voters ?? "?"} voters reachable
        </span>
      )}
    </p>
  );
}

/** Each poll lists all of the cluster's backups, and there can be hundreds. */
const LOOK_MS = 5_000;

const TASKS = { change: "Edit", switchover: "Switch over", backup: "Back up", restore: "Restore" };

function Whole({
  facts,
  looks,
}: {
  readonly facts: ClusterFacts;
  readonly looks: readonly Live[];
}): JSX.Element {
  const { cluster, nowMs } = facts;
  return (
    <>
      <nav class="tasks" aria-label="Actions">
        {Object.entries(TASKS).map(([task, title]) => (
          <a key={task} class="button" href={clusterLink(cluster, task)}>
            {title}
          </a>
        ))}
      </nav>
      <Waits facts={facts} />
      <Section title="Members">
        <Members {...{ cluster, nowMs, live: looks.at(-1) }} />
      </Section>
      <Section title="Live metrics">
        <Curves looks={looks} />
      </Section>
      <Statements cluster={cluster} />
      <Section title="Recovery window" aside={archiveText(facts)}>
        <Restorable facts={facts} />
      </Section>
      <Section title="Timeline">
        <TimeLine facts={facts} />
      </Section>
      <Details facts={facts} />
      <Hidden facts={facts} />
    </>
  );
}

const archiveText = ({ cluster }: ClusterFacts): string | undefined => {
  const lag = cluster.status?.backup?.archiveLag;
  return lag === undefined ? undefined : `archive lag ${lag}`;
};

function Waits({ facts: { cluster, nowMs } }: { readonly facts: ClusterFacts }): JSX.Element | null {
  const waits = waitsOf(cluster);
  if (waits.length === 0) return null;
  return (
    <Section title="Problems">
      <ul class="waits-list">
        {waits.map(({ conditionType, reason, message, since, action }) => (
          <li key={conditionType}>
            <p>
              <strong>{reason}</strong> {message}
            </p>
            <p class="dim">
              {conditionType}, for {age(since, nowMs) ?? "an unknown time"}. Action: {action}.
            </p>
          </li>
        ))}
      </ul>
    </Section>
  );
}

function Details({ facts: { cluster, nowMs } }: { readonly facts: ClusterFacts }): JSX.Element {
  const { endpoints, commits, version, image, tls, secrets } = cluster.status ?? {};
  const rows: readonly (readonly [string, string | JSX.Element | undefined])[] = [
    ["Primary endpoint", endpoints?.primary],
    ...(commits === undefined ? [] : [["Commits", commits] as const]),
    ...followsRows(cluster.status ?? {}),
    ["Replica endpoint", endpoints?.replicas],
    ["MySQL", version],
    ["Image", image],
    ["Certificate expires", tls?.notAfter && <Time at={tls.notAfter} nowMs={nowMs} />],
    ["Application password", secrets?.app && `Secret ${secrets.app}`],
    ["Created", <Time at={cluster.metadata.creationTimestamp} nowMs={nowMs} />],
  ];
  return (
    <Section title="Details">
      <dl class="details">
        {rows.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value ?? "unknown"}</dd>
          </div>
        ))}
      </dl>
    </Section>
  );
}

function Hidden({ facts }: { readonly facts: ClusterFacts }): JSX.Element | null {
  const { operations, restores, backups, schedules, events } = facts;
  const hidden = Object.entries({ operations, restores, backups, schedules, events }).flatMap(
    ([name, seen]) => ("hidden" in seen ? [`${name}: ${seen.hidden}`] : []),
  );
  return hidden.length === 0 ? null : <Notice>Not shown. {hidden.join("; ")}.</Notice>;
}
