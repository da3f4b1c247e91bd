/** Runs a three-member group and performs the tasks that Group Replication leaves to an administrator. */
import { randomBytes, randomUUID } from "node:crypto";
import { issue, makeAuthority } from "../../capabilities/cluster/certificates";
import { kube, serviceIp } from "../../testkit/cluster/read";
import { ensureNamespace, deleteNamespace } from "../../testkit/cluster/create";
import { sleep, waitFor } from "../../testkit/waits";
import { errorLine } from "../../testkit/errors";
import * as config from "./config";
import { manifests, primaryService, primarySlice } from "./manifests";
import { Member, readGroupPods, type Pod } from "./member";
import { groupTrouble, mayJoin, primaryBy, primaryIn, stateOf, type Report } from "./reports";

export const REF: config.GroupRef = { namespace: "bench-group", name: "gr", members: 3 };
const MADE_MS = 180_000;
/** A switchover takes 0.3 s, so polling every 10 ms adds little delay, and it uses little CPU. */
const LOOK_MS = 10;

const VIEW = `SELECT member_id AS id, SUBSTRING_INDEX(member_host, '.', 1) AS name, member_state AS state,
  member_role AS role, @@GLOBAL.read_only = 0 AND @@GLOBAL.offline_mode = 0 AS writable
  FROM performance_schema.replication_group_members`;

export interface Publication {
  readonly primary: string;
  /** When a member reported this primary, in epoch milliseconds. */
  readonly reportedAt: number;
}

export class Group {
  readonly ref = REF;
  private watching = false;
  private published: string | undefined;
  private readonly publications: Publication[] = [];

  private constructor(
    readonly members: readonly Member[],
    readonly access: { readonly host: string; readonly password: string; readonly ca: string },
  ) {}

  /** Creates the pods, the group and the application account in about 30 s. */
  static async make(): Promise<Group> {
    await deleteNamespace(REF.namespace);
    await ensureNamespace(REF.namespace);
    const password = randomBytes(16).toString("hex");
    const { tls, ca } = await certificates();
    const secret = { ...tls, "init.sql": config.initSql(password) };
    const script = config.startScript(REF, { group: true });
    const content = { config: config.groupConfig(REF, randomUUID()), script, secret };
    for (const object of manifests(REF, content)) await kube().apply(object);
    const pods = await awaitPods();
    const members = pods.map(({ name, ip }) => new Member(name, ip, { password, ca }));
    const host = await serviceIp(REF.namespace, primaryService(REF));
    const group = new Group(members, { host, password, ca });
    await group.form();
    return group;
  }

  close(): void {
    this.unwatch();
    for (const member of this.members) member.close();
  }

  async remove(): Promise<void> {
    this.close();
    await deleteNamespace(REF.namespace);
  }

  /** Bootstraps the group on the first member and joins the others. */
  private async form(): Promise<void> {
    const [first] = this.members;
    if (!first) throw new Error("cannot bootstrap a group that has no members");
    for (const member of this.members) await awaitMysqld(member);
    await first.query("SET GLOBAL group_replication_bootstrap_group = ON");
    await first
      .query(START, 60_000)
      .finally(() => first.query("SET GLOBAL group_replication_bootstrap_group = OFF"));
    await waitFor("the first member to become writable", { deadlineMs: 30_000 }, async () => {
      return (await this.report(first))?.writable === true ? { value: undefined } : "still read-only";
    });
    for (const sql of config.appSql(this.access.password)) await first.query(sql);
    await this.awaitWhole(MADE_MS);
  }

  /** Waits until all members are ONLINE, rejoining them if necessary, and returns the primary's name. */
  async awaitWhole(deadlineMs: number): Promise<string> {
    return waitFor("all three members to be ONLINE", { deadlineMs, everyMs: 50 }, async () => {
      await this.relocate();
      const reports = await this.reports();
      const trouble = groupTrouble(reports, REF.members);
      const primary = reports.flatMap((report) => (report ? [primaryIn(report)] : []))[0];
      if (trouble === undefined && primary !== undefined) {
        await this.publish(primary);
        return { value: primary };
      }
      await this.repair(reports);
      return trouble ?? "no primary";
    });
  }

  /** Applies the profile's settings to every member. */
  async become(flavour: config.Flavour): Promise<void> {
    const settings = Object.entries(config.FLAVOURS[flavour]).map(([key, value]) => `${key} = ${value}`);
    for (const member of this.members) await member.query(`SET GLOBAL ${settings.join(", GLOBAL ")}`);
  }

  pods(): Promise<Pod[]> {
    return readGroupPods(REF);
  }

  member(name: string): Member {
    const found = this.members.find((member) => member.name === name);
    if (!found) throw new Error(`the group has no member named ${name}`);
    return found;
  }

  reports(): Promise<(Report | undefined)[]> {
    return Promise.all(this.members.map((member) => this.report(member)));
  }

  /** Returns undefined if the member does not respond. */
  async report(member: Member): Promise<Report | undefined> {
    try {
      const rows = await member.query(VIEW, 500);
      const members = rows.map(({ id, name, state, role }) => ({
        id: String(id),
        name: String(name),
        state: String(state),
        role: String(role),
      }));
      return { by: member.name, members, writable: rows.some(({ writable }) => Number(writable) === 1) };
    } catch {
      return undefined;
    }
  }

  /** Picks up the new addresses of recreated pods. */
  async relocate(): Promise<Pod[]> {
    const pods = await this.pods();
    for (const { name, ip, deleting } of pods) if (ip !== "" && !deleting) this.member(name).moveTo(ip);
    return pods;
  }

  /** Rejoins members that left the group and turns off offline_mode, as an administrator would. */
  async repair(reports: readonly (Report | undefined)[]): Promise<void> {
    await Promise.all(
      this.members.map(async (member, i) => {
        const state = stateOf(reports[i], member.name);
        if (reports[i] === undefined || state === "RECOVERING") return;
        if (state === "ONLINE") return void (await reopen(member));
        if (!mayJoin(reports, member.name)) return;
        if (state === "ERROR") await member.query("STOP GROUP_REPLICATION", 30_000).catch(() => undefined);
        await member.query(START, 60_000).catch(() => undefined);
        await reopen(member);
      }),
    );
  }

  /** Starts keeping the Service pointed at the group's primary. */
  watch(): void {
    if (this.watching) return;
    this.watching = true;
    for (const member of this.members) void this.follow(member);
  }

  unwatch(): void {
    this.watching = false;
  }

  /** Finds the first report of this primary at or after `since`. */
  reportOf(primary: string, since: number): Publication | undefined {
    return this.publications.find((one) => one.primary === primary && one.reportedAt >= since);
  }

  private async follow(member: Member): Promise<void> {
    // Uses a separate session because the query may hang.
    const own = new Member(member.name, member.address, this.access);
    while (this.watching) {
      own.moveTo(member.address);
      const report = await this.report(own);
      const primary = report && primaryBy(report, { published: this.published, size: REF.members });
      if (primary !== undefined) await this.publish(primary).catch(() => undefined);
      await sleep(LOOK_MS);
    }
    own.close();
  }

  private async publish(primary: string): Promise<void> {
    if (this.published === primary) return;
    this.published = primary;
    this.publications.push({ primary, reportedAt: Date.now() });
    try {
      await kube().apply(primarySlice(REF, this.member(primary).address));
    } catch (cause) {
      this.published = undefined;
      throw new Error(`failed to update the primary's EndpointSlice: ${errorLine(cause)}`, { cause });
    }
  }
}

const START = `START GROUP_REPLICATION USER='${config.REPL_USER}', PASSWORD=''`;

async function reopen(member: Member): Promise<void> {
  await member.query("SET GLOBAL offline_mode = OFF").catch(() => undefined);
}

function awaitPods(): Promise<Pod[]> {
  return waitFor("three pods to have an IP address", { deadlineMs: MADE_MS, everyMs: 250 }, async () => {
    const pods = await readGroupPods(REF);
    const placed = pods.filter(({ ip }) => ip !== "");
    return placed.length === REF.members ? { value: placed } : `${placed.length} of ${pods.length} pods`;
  });
}

async function awaitMysqld(member: Member): Promise<void> {
  await waitFor(
    `mysqld on ${member.name} to accept connections`,
    { deadlineMs: MADE_MS, everyMs: 250 },
    async () => {
      await member.query("DO 1");
      return { value: undefined };
    },
  );
}

/**
 * Issues one certificate for all members from a new CA, so that clients verify it as they do with Porpoise.
 */
export async function certificates(): Promise<{ tls: Record<string, string>; ca: string }> {
  const notBefore = new Date(Date.now() - 3600_000);
  const notAfter = new Date(Date.now() + 30 * 24 * 3600_000);
  const authority = await makeAuthority("bench", notBefore, notAfter);
  const leaf = await issue(authority, {
    commonName: "mysql",
    dnsNames: ["localhost"],
    usages: ["server", "client"],
    notBefore,
    notAfter,
  });
  const tls = { "ca.crt": authority.certificate, "tls.crt": leaf.certificate, "tls.key": leaf.key };
  return { tls, ca: authority.certificate };
}
