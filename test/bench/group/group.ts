/** Runs a three-member group and performs the tasks that Group Replication leaves to an administrator. */
import { randomBytes, randomUUID } from "node:crypto";
import {
  issueCertificate,
  createCertificateAuthority,
} from "../../../capabilities/core/cluster/secrets/certificates";
import { getSandboxKubeClient, readServiceIp } from "../../kit/cluster/read";
import { ensureNamespace, deleteNamespace } from "../../kit/cluster/create";
import { sleep, waitFor } from "../../kit/waits";
import { getFirstErrorLine } from "../../kit/errors";
import * as config from "./config";
import { buildBaselineManifests, formatBaselineServiceName, buildBaselineEndpointSlice } from "./manifests";
import { BaselineMemberSession, listBaselinePods, type BaselinePod } from "./member";
import {
  findGroupHealthProblem,
  canRejoinGroup,
  choosePrimaryToPublish,
  findPrimaryInView,
  getGroupMemberState,
  type ReportedGroupView,
} from "./views";

export const BASELINE_GROUP_REF: config.BaselineClusterRef = {
  namespace: "bench-group",
  name: "gr",
  members: 3,
};
const CREATION_TIMEOUT_MS = 180_000;
/** A switchover takes 0.3 s, so polling every 10 ms adds little delay, and it uses little CPU. */
const POLL_INTERVAL_MS = 10;

const GROUP_VIEW_SQL = `SELECT member_id AS id, SUBSTRING_INDEX(member_host, '.', 1) AS name, member_state AS state,
  member_role AS role, @@GLOBAL.read_only = 0 AND @@GLOBAL.offline_mode = 0 AS writable
  FROM performance_schema.replication_group_members`;

export interface PublishedPrimary {
  readonly primary: string;
  /** When a member reported this primary, in epoch milliseconds. */
  readonly reportedAt: number;
}

export class GroupReplicationBaseline {
  readonly ref = BASELINE_GROUP_REF;
  private isWatching = false;
  private publishedPrimary: string | undefined;
  private readonly publications: PublishedPrimary[] = [];

  private constructor(
    readonly members: readonly BaselineMemberSession[],
    readonly access: { readonly host: string; readonly password: string; readonly ca: string },
  ) {}

  /** Creates the pods, the group and the application account in about 30 s. */
  static async create(): Promise<GroupReplicationBaseline> {
    await deleteNamespace(BASELINE_GROUP_REF.namespace);
    await ensureNamespace(BASELINE_GROUP_REF.namespace);
    const password = randomBytes(16).toString("hex");
    const { tls, ca } = await createBaselineCertificates();
    const secret = { ...tls, "init.sql": config.buildBaselineInitSql(password) };
    const script = config.renderBaselineStartScript(BASELINE_GROUP_REF, { group: true });
    const content = {
      config: config.renderGroupReplicationMyCnf(BASELINE_GROUP_REF, randomUUID()),
      script,
      secret,
    };
    for (const object of buildBaselineManifests(BASELINE_GROUP_REF, content))
      await getSandboxKubeClient().apply(object);
    const pods = await awaitPods();
    const members = pods.map(({ name, ip }) => new BaselineMemberSession(name, ip, { password, ca }));
    const host = await readServiceIp(
      BASELINE_GROUP_REF.namespace,
      formatBaselineServiceName(BASELINE_GROUP_REF),
    );
    const group = new GroupReplicationBaseline(members, { host, password, ca });
    await group.bootstrap();
    return group;
  }

  close(): void {
    this.unwatch();
    for (const member of this.members) member.close();
  }

  async remove(): Promise<void> {
    this.close();
    await deleteNamespace(BASELINE_GROUP_REF.namespace);
  }

  /** Bootstraps the group on the first member and joins the others. */
  private async bootstrap(): Promise<void> {
    const [first] = this.members;
    if (!first) throw new Error("cannot bootstrap a group that has no members");
    for (const member of this.members) await awaitMysqld(member);
    await first.query("SET GLOBAL group_replication_bootstrap_group = ON");
    await first
      .query(START_GROUP_SQL, 60_000)
      .finally(() => first.query("SET GLOBAL group_replication_bootstrap_group = OFF"));
    await waitFor("the first member to become writable", { deadlineMs: 30_000 }, async () => {
      return (await this.readView(first))?.writable === true ? { value: undefined } : "still read-only";
    });
    for (const sql of config.buildApplicationSetupSql(this.access.password)) await first.query(sql);
    await this.waitUntilHealthy(CREATION_TIMEOUT_MS);
  }

  /** Waits until all members are ONLINE, rejoining them if necessary, and returns the primary's name. */
  async waitUntilHealthy(deadlineMs: number): Promise<string> {
    return waitFor("all three members to be ONLINE", { deadlineMs, intervalMs: 50 }, async () => {
      await this.refreshAddresses();
      const reports = await this.readViews();
      const problem = findGroupHealthProblem(reports, BASELINE_GROUP_REF.members);
      const primary = reports.flatMap((report) => (report ? [findPrimaryInView(report)] : []))[0];
      if (problem === undefined && primary !== undefined) {
        await this.publish(primary);
        return { value: primary };
      }
      await this.repair(reports);
      return problem ?? "no primary";
    });
  }

  /** Applies the profile's settings to every member. */
  async applyProfile(profile: config.GroupReplicationProfile): Promise<void> {
    const settings = Object.entries(config.GROUP_REPLICATION_PROFILES[profile]).map(
      ([key, value]) => `${key} = ${value}`,
    );
    for (const member of this.members) await member.query(`SET GLOBAL ${settings.join(", GLOBAL ")}`);
  }

  listPods(): Promise<BaselinePod[]> {
    return listBaselinePods(BASELINE_GROUP_REF);
  }

  getMember(name: string): BaselineMemberSession {
    const found = this.members.find((member) => member.name === name);
    if (!found) throw new Error(`the group has no member named ${name}`);
    return found;
  }

  readViews(): Promise<(ReportedGroupView | undefined)[]> {
    return Promise.all(this.members.map((member) => this.readView(member)));
  }

  /** Returns undefined if the member does not respond. */
  async readView(member: BaselineMemberSession): Promise<ReportedGroupView | undefined> {
    try {
      const rows = await member.query(GROUP_VIEW_SQL, 500);
      const members = rows.map(({ id, name, state, role }) => ({
        id: String(id),
        name: String(name),
        state: String(state),
        role: String(role),
      }));
      return {
        reporter: member.name,
        members,
        writable: rows.some(({ writable }) => Number(writable) === 1),
      };
    } catch {
      return undefined;
    }
  }

  /** Picks up the new addresses of recreated pods. */
  async refreshAddresses(): Promise<BaselinePod[]> {
    const pods = await this.listPods();
    for (const { name, ip, isTerminating } of pods)
      if (ip !== "" && !isTerminating) this.getMember(name).setAddress(ip);
    return pods;
  }

  /** Rejoins members that left the group and turns off offline_mode, as an administrator would. */
  async repair(reports: readonly (ReportedGroupView | undefined)[]): Promise<void> {
    await Promise.all(
      this.members.map(async (member, i) => {
        const state = getGroupMemberState(reports[i], member.name);
        if (reports[i] === undefined || state === "RECOVERING") return;
        if (state === "ONLINE") return void (await disableOfflineMode(member));
        if (!canRejoinGroup(reports, member.name)) return;
        if (state === "ERROR") await member.query("STOP GROUP_REPLICATION", 30_000).catch(() => undefined);
        await member.query(START_GROUP_SQL, 60_000).catch(() => undefined);
        await disableOfflineMode(member);
      }),
    );
  }

  /** Starts keeping the Service pointed at the group's primary. */
  watch(): void {
    if (this.isWatching) return;
    this.isWatching = true;
    for (const member of this.members) void this.pollMember(member);
  }

  unwatch(): void {
    this.isWatching = false;
  }

  /** Finds the first report of this primary at or after `since`. */
  findPublication(primary: string, since: number): PublishedPrimary | undefined {
    return this.publications.find((one) => one.primary === primary && one.reportedAt >= since);
  }

  private async pollMember(member: BaselineMemberSession): Promise<void> {
    // Uses a separate session because the query may hang.
    const session = new BaselineMemberSession(member.name, member.address, this.access);
    while (this.isWatching) {
      session.setAddress(member.address);
      const report = await this.readView(session);
      const primary =
        report &&
        choosePrimaryToPublish(report, {
          publishedPrimary: this.publishedPrimary,
          size: BASELINE_GROUP_REF.members,
        });
      if (primary !== undefined) await this.publish(primary).catch(() => undefined);
      await sleep(POLL_INTERVAL_MS);
    }
    session.close();
  }

  private async publish(primary: string): Promise<void> {
    if (this.publishedPrimary === primary) return;
    this.publishedPrimary = primary;
    this.publications.push({ primary, reportedAt: Date.now() });
    try {
      await getSandboxKubeClient().apply(
        buildBaselineEndpointSlice(BASELINE_GROUP_REF, this.getMember(primary).address),
      );
    } catch (cause) {
      this.publishedPrimary = undefined;
      throw new Error(`failed to update the primary's EndpointSlice: ${getFirstErrorLine(cause)}`, { cause });
    }
  }
}

const START_GROUP_SQL = `START GROUP_REPLICATION USER='${config.BASELINE_REPLICATION_USER}', PASSWORD=''`;

async function disableOfflineMode(member: BaselineMemberSession): Promise<void> {
  await member.query("SET GLOBAL offline_mode = OFF").catch(() => undefined);
}

function awaitPods(): Promise<BaselinePod[]> {
  return waitFor(
    "three pods to have an IP address",
    { deadlineMs: CREATION_TIMEOUT_MS, intervalMs: 250 },
    async () => {
      const pods = await listBaselinePods(BASELINE_GROUP_REF);
      const placed = pods.filter(({ ip }) => ip !== "");
      return placed.length === BASELINE_GROUP_REF.members
        ? { value: placed }
        : `${placed.length} of ${pods.length} pods`;
    },
  );
}

async function awaitMysqld(member: BaselineMemberSession): Promise<void> {
  await waitFor(
    `mysqld on ${member.name} to accept connections`,
    { deadlineMs: CREATION_TIMEOUT_MS, intervalMs: 250 },
    async () => {
      await member.query("DO 1");
      return { value: undefined };
    },
  );
}

/**
 * Issues one certificate for all members from a new CA, so that clients verify it as they do with Porpoise.
 */
export async function createBaselineCertificates(): Promise<{ tls: Record<string, string>; ca: string }> {
  const notBefore = new Date(Date.now() - 3600_000);
  const notAfter = new Date(Date.now() + 30 * 24 * 3600_000);
  const authority = await createCertificateAuthority("bench", notBefore, notAfter);
  const leaf = await issueCertificate(authority, {
    commonName: "mysql",
    dnsNames: ["localhost"],
    usages: ["server", "client"],
    notBefore,
    notAfter,
  });
  const tls = { "ca.crt": authority.certificate, "tls.crt": leaf.certificate, "tls.key": leaf.key };
  return { tls, ca: authority.certificate };
}
