/** Draws the replication topology: the primary, its replicas and their lag. */
import { formatVolumeSize } from "../../plugin/status/accessors";
import type { JSX } from "preact";
import type { MySQLCluster, MySQLClusterStatusMembersItem } from "../../../api/kinds/mysqlcluster";
import { formatAge } from "../../plugin/framework/times";
import { computeVolumeUsage } from "../model/rates";
import type { LiveClusterMetrics, LiveMemberMetrics } from "../model/wire";
import { StatusDot } from "./components";

type Member = MySQLClusterStatusMembersItem;

interface TopologyProps {
  readonly cluster: MySQLCluster;
  readonly live: LiveClusterMetrics | undefined;
  readonly nowMs: number;
}

export function MemberTopology({ cluster, live, nowMs }: TopologyProps): JSX.Element {
  const { members = [] } = cluster.status ?? {};
  const findMetrics = (name: string) => live?.members.find((one) => one.name === name);
  // The agents report a role change a few seconds before the cluster status does.
  const getRole = ({ name, role }: Member): string => findMetrics(name)?.role ?? role;
  if (members.length === 0) return <p class="quiet">No members have reported their status yet.</p>;
  const primary = members.find((one) => getRole(one) === "primary");
  const others = members.filter((one) => one !== primary);
  return (
    <div class="members">
      {primary ? (
        <MemberCard member={primary} role="primary" live={findMetrics(primary.name)} nowMs={nowMs} />
      ) : (
        <p class="member nobody">No primary</p>
      )}
      {others.length > 0 && (
        <ul class="followers">
          {others.map((one) => (
            <li key={one.name} class={one.ready ? "" : "lost"}>
              <span class="stream">{formatReplicationLabel(one, findMetrics(one.name))}</span>
              <MemberCard member={one} role={getRole(one)} live={findMetrics(one.name)} nowMs={nowMs} />
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

function formatReplicationLabel(
  { lag, role, silentSince, restartingSince, ready }: Member,
  live: LiveMemberMetrics | undefined,
): string {
  if (silentSince !== undefined) return restartingSince === undefined ? "no reply" : "restarting";
  if (role === "witness") return "voting";
  const ms = live?.lagMs;
  if (ms !== undefined) return ms < 1_000 ? `${Math.round(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`;
  return lag ?? (ready ? "ready" : "?");
}

interface MemberCardProps {
  readonly member: Member;
  readonly role: string;
  readonly live: LiveMemberMetrics | undefined;
  readonly nowMs: number;
}

function MemberCard({ member, role, live, nowMs }: MemberCardProps): JSX.Element {
  const { name, ready, phase, silentSince, restartingSince, node, zone, errant } = member;
  const isRestarting = restartingSince !== undefined;
  const state =
    silentSince === undefined || isRestarting ? phase : `unresponsive for ${formatAge(silentSince, nowMs)}`;
  return (
    <article class={`member ${role === "primary" ? "primary" : ""}`} aria-label={`${name}, ${role}`}>
      <h3>
        <StatusDot tone={ready ? "good" : isRestarting ? "busy" : "bad"} />
        {name}
        <span class="role">{role}</span>
      </h3>
      <p>{state ?? (ready ? "ready" : "not ready")}</p>
      {errant !== undefined && errant !== "" && <p class="bad-text">has errant transactions</p>}
      <p class="place">{[node, zone].filter(Boolean).join(" · ") || "node unknown"}</p>
      {role !== "witness" && <Volume member={member} live={live} />}
    </article>
  );
}

function Volume({ member, live }: Pick<MemberCardProps, "member" | "live">): JSX.Element {
  const full = live && computeVolumeUsage(live);
  const total = member.disk?.total;
  const percent = full === undefined ? undefined : Math.round(full * 100);
  return (
    <p class="volume">
      <span>Disk</span>
      <meter min={0} max={100} high={80} value={percent ?? 0} aria-label="disk usage" />
      {percent === undefined
        ? "usage unknown"
        : `${percent}%${total === undefined ? "" : ` of ${formatVolumeSize(total)}`} used`}
    </p>
  );
}
