/** Draws the replication topology: the primary, its replicas and their lag. */
import { formatVolumeSize } from "../../plugin/status/accessors";
import type { JSX } from "preact";
import type { MySQLCluster, MySQLClusterStatusMembersItem } from "../../../api/kinds/mysqlcluster";
import { age } from "../../plugin/frame/times";
import { fullness } from "../model/rates";
import type { Live, LiveMember } from "../model/wire";
import { Dot } from "./parts";

type Member = MySQLClusterStatusMembersItem;

interface Seen {
  readonly cluster: MySQLCluster;
  readonly live: Live | undefined;
  readonly nowMs: number;
}

export function Members({ cluster, live, nowMs }: Seen): JSX.Element {
  const { members = [] } = cluster.status ?? {};
  const now = (name: string) => live?.members.find((one) => one.name === name);
  // The agents report a role change a few seconds before the cluster status does.
  const roleOf = ({ name, role }: Member): string => now(name)?.role ?? role;
  if (members.length === 0) return <p class="quiet">No members have reported their status yet.</p>;
  const primary = members.find((one) => roleOf(one) === "primary");
  const others = members.filter((one) => one !== primary);
  return (
    <div class="members">
      {primary ? (
        <MemberCard member={primary} role="primary" live={now(primary.name)} nowMs={nowMs} />
      ) : (
        <p class="member nobody">No primary</p>
      )}
      {others.length > 0 && (
        <ul class="followers">
          {others.map((one) => (
            <li key={one.name} class={one.ready ? "" : "lost"}>
              <span class="stream">{lagText(one, now(one.name))}</span>
              <MemberCard member={one} role={roleOf(one)} live={now(one.name)} nowMs={nowMs} />
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

function lagText({ lag, role, silentSince, ready }: Member, live: LiveMember | undefined): string {
  if (silentSince !== undefined) return "no reply";
  if (role === "witness") return "voting";
  const ms = live?.lagMs;
  if (ms !== undefined) return ms < 1_000 ? `${Math.round(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`;
  return lag ?? (ready ? "ready" : "?");
}

interface Shown {
  readonly member: Member;
  readonly role: string;
  readonly live: LiveMember | undefined;
  readonly nowMs: number;
}

function MemberCard({ member, role, live, nowMs }: Shown): JSX.Element {
  const { name, ready, phase, silentSince, node, zone, errant } = member;
  const doing = silentSince === undefined ? phase : `unresponsive for ${age(silentSince, nowMs)}`;
  return (
    <article class={`member ${role === "primary" ? "primary" : ""}`} aria-label={`${name}, ${role}`}>
      <h3>
        <Dot tone={ready ? "good" : "bad"} />
        {name}
        <span class="role">{role}</span>
      </h3>
      <p>{doing ?? (ready ? "ready" : "not ready")}</p>
      {errant !== undefined && errant !== "" && <p class="bad-text">has errant transactions</p>}
      <p class="place">{[node, zone].filter(Boolean).join(" · ") || "node unknown"}</p>
      {role !== "witness" && <Volume member={member} live={live} />}
    </article>
  );
}

function Volume({ member, live }: Pick<Shown, "member" | "live">): JSX.Element {
  const full = live && fullness(live);
  const total = member.disk?.total;
  const percent = full === undefined ? undefined : Math.round(full * 100);
  return (
    <p class="volume">
      <meter min={0} max={100} high={80} value={percent ?? 0} aria-label="volume usage" />
      {percent === undefined
        ? "volume usage unknown"
        : `${percent}%${total === undefined ? "" : ` of ${formatVolumeSize(total)}`}`}
    </p>
  );
}
