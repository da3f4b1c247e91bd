/**
 * A model of Group Replication as described in docs/design/mysql.md, without the agents' decisions. When a
 * client receives OK, its commit is in the memory of a majority but only on the primary's disk. Losing all
 * members can therefore leave the last commits on a single disk.
 */
import { formatGtidSet, type GtidText } from "../../../api/mysql/gtid";
import { instanceOfMember } from "../../../api/kinds/names";
import { agree, agreementOn, type Agreement } from "../../../agent/group/agree";
import { decide } from "../../../agent/group/decide";
import { remember } from "../../../agent/group/remember";
import type { Account, Heard, LastGroup, Order, Request, Standing, Wanted } from "../../../agent/group/types";
import type { Random } from "../../../testkit/random";

const UUID = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
export const TICK_MS = 250;
/** The timeout of MySQL's failure detector. */
const EXPEL_MS = 5_000;

export interface Group {
  readonly term: number;
  view: number;
  /** The members in the current view, including failed ones. */
  members: Node[];
  readonly log: Set<number>;
}

export class Node {
  term = 0;
  agreedTo: string | undefined;
  last: LastGroup | undefined;
  /** Transactions that survive a crash. */
  disk = new Set<number>();
  /** Transactions that are agreed but not yet written. */
  memory = new Set<number>();
  isUp = true;
  group: Group | undefined;
  /** The member is joining until this time. */
  joinsUntil = 0;
  /** The member has deleted its data and has not finished cloning. */
  isCopying = false;
  awaySince: number | undefined;
  asks: Request | undefined;
  heard = new Map<string, Heard>();
  order: Order | undefined;

  constructor(readonly id: string) {}

  get has(): GtidText {
    const all = [...this.disk, ...this.memory].sort((a, b) => a - b);
    return formatGtidSet(new Map(all.length === 0 ? [] : [[UUID, runs(all)]]));
  }
}

function runs(sorted: readonly number[]): [number, number][] {
  const out: [number, number][] = [];
  for (const n of sorted) {
    const last = out.at(-1);
    if (last && n <= last[1] + 1) last[1] = Math.max(n, last[1]);
    else out.push([n, n]);
  }
  return out;
}

export class World {
  now = 0;
  readonly nodes: Node[];
  /** The transactions for which clients received OK. */
  readonly acknowledged = new Set<number>();
  readonly foundings: { readonly by: string; readonly term: number }[] = [];
  /** Members that can reach only each other. */
  cut = new Set<Node>();
  initialised = false;
  private next = 1;

  constructor(
    size: number,
    private readonly random: Random,
  ) {
    this.nodes = Array.from({ length: size }, (_, at) => new Node(`shop-${at}.${at}`));
  }

  reaches = (a: Node, b: Node): boolean => b.isUp && a.isUp && this.cut.has(a) === this.cut.has(b);

  kill(node: Node): void {
    Object.assign(node, { isUp: false, memory: new Set(), asks: undefined, group: undefined });
    node.heard.clear();
  }

  start(node: Node): void {
    node.isUp = true;
  }

  standingOf(node: Node): Standing {
    const { group } = node;
    if (!node.isUp) return "down";
    if (!group) return "out";
    if (node.joinsUntil > this.now || (node.isCopying && this.donorOf(node))) return "joins";
    if (node.isCopying) return "lost";
    return group.members.includes(node) && this.isMost(group, this.partOf(group, node)) ? "in" : "lost";
  }

  private donorOf({ group }: Node): Node | undefined {
    const donors = group?.members.filter((one) => !one.isCopying && one.group === group) ?? [];
    return donors.find((one) => this.standingOf(one) === "in");
  }

  private partOf = (group: Group, node: Node): Node[] =>
    group.members.filter((other) => other.group === group && (other === node || this.reaches(node, other)));
  private isMost = (group: Group, part: readonly Node[]): boolean => 2 * part.length > group.members.length;

  /** Returns the member that accepts writes. */
  primary(): Node | undefined {
    return this.nodes.find((node) => {
      const inside =
        node.group && this.partOf(node.group, node).filter((one) => this.standingOf(one) === "in");
      return this.standingOf(node) === "in" && inside?.[0] === node && node.order?.do === "open";
    });
  }

  /** Writes a row as a client. With `dies`, the primary crashes before it responds. */
  write(dies = false): void {
    const primary = this.primary();
    if (!primary?.group) return;
    const n = this.next++;
    primary.group.log.add(n);
    for (const other of this.partOf(primary.group, primary)) this.deliver(primary.group, other);
    if (dies) return this.kill(primary);
    // The binary log is ordered, so all earlier transactions are flushed too.
    this.flush(primary);
    this.acknowledged.add(n);
  }

  /** Delivers in total order, including missed transactions, which the other members still have in memory. */
  private deliver(group: Group, { disk, memory }: Node): void {
    for (const n of group.log) if (!disk.has(n)) memory.add(n);
  }

  private flush({ disk, memory }: Node): void {
    for (const n of memory) disk.add(n);
    memory.clear();
  }

  tick(): void {
    this.now += TICK_MS;
    for (const node of this.nodes) this.groupReplication(node);
    for (const node of this.nodes.filter(({ isUp }) => isUp)) this.tell(node);
    for (const node of this.nodes.filter(({ isUp }) => isUp)) this.agent(node);
  }

  private groupReplication(node: Node): void {
    if (node.isUp && this.random() < 0.5) this.flush(node);
    const { group } = node;
    if (node.joinsUntil <= this.now && this.donorOf(node)) node.isCopying = false;
    if (!group || this.standingOf(node) !== "in") return;
    this.deliver(group, node);
    const part = this.partOf(group, node);
    for (const other of group.members) {
      if (part.includes(other)) other.awaySince = undefined;
      else other.awaySince ??= this.now;
    }
    const stay = group.members.filter(({ awaySince }) => this.now - (awaySince ?? this.now) < EXPEL_MS);
    if (stay.length === group.members.length) return;
    group.members = stay;
    group.view += 1;
  }

  accountOf(node: Node): Account {
    const standing = this.standingOf(node);
    const inside = standing === "in" ? node.group : undefined;
    return {
      from: node.id,
      term: node.term,
      standing,
      asks: node.asks,
      agreedTo: node.agreedTo,
      ...(node.isCopying ? { isCopying: true } : { has: node.has }),
      group: node.last,
      lists: inside?.members.map(({ id }) => id),
    };
  }

  private tell(node: Node): void {
    const account = this.accountOf(node);
    for (const other of this.nodes) {
      if (other === node || !this.reaches(node, other) || this.random() < 0.1) continue;
      const before = other.heard.get(node.id);
      const isSame = before?.standing === account.standing && before.has === account.has;
      const since = isSame ? before.since : this.now;
      other.heard.set(node.id, { ...account, at: this.now, since });
    }
  }

  private get wanted(): Wanted {
    const members = this.nodes.map(({ id }) => instanceOfMember(id));
    return { members, initialised: this.initialised, stopped: false, lacksBackup: false, published: "" };
  }

  private agent(node: Node): void {
    const { now, wanted } = this;
    const others = [...node.heard.values()];
    const agreement = agree(this.accountOf(node), others, now);
    if (agreement) this.writeDown(node, agreement);
    const self = this.accountOf(node);
    if (self.standing === "in" && node.group) {
      const { term, view, members } = node.group;
      const seen = { term, view, lists: members.map(({ id }) => id) };
      node.last = remember(node.last, seen, { others, wanted, now });
      node.term = Math.max(node.term, term);
    }
    const isExpelled = node.group !== undefined && !node.group.members.includes(node);
    node.order = decide({ self, others, wanted, now, expelled: isExpelled });
    this.carryOut(node, node.order);
  }

  private writeDown(node: Node, { term, to, group }: Agreement): void {
    Object.assign(node, { term, agreedTo: to, last: group });
  }

  private carryOut(node: Node, order: Order): void {
    if (order.do === "ask") {
      this.writeDown(node, agreementOn(node.id, order.request.term));
      node.asks = order.request;
    }
    if (order.do === "found") this.found(node, order.term);
    if (order.do === "join") this.join(node);
    if (order.do === "leave") Object.assign(node, { group: undefined, memory: new Set() });
  }

  private found(node: Node, term: number): void {
    const lost = [...this.acknowledged].filter((n) => !node.disk.has(n) && !node.memory.has(n));
    if (lost.length > 0)
      throw new Error(`${node.id} bootstrapped a group without acknowledged transactions ${lost.join(", ")}`);
    const other = this.nodes.find((one) => one !== node && ["in", "joins"].includes(this.standingOf(one)));
    if (other) throw new Error(`${node.id} bootstrapped a second group while ${other.id} was in one`);
    node.group = { term, view: 1, members: [node], log: new Set([...node.disk, ...node.memory]) };
    Object.assign(node, { asks: undefined, joinsUntil: this.now + 1_000, awaySince: undefined });
    this.foundings.push({ by: node.id, term });
    this.initialised = true;
  }

  private join(node: Node): void {
    const door = this.nodes.find((one) => this.reaches(node, one) && this.standingOf(one) === "in");
    if (!door?.group || door.group.members.includes(node)) return;
    const { group } = door;
    // A member clones only after a long absence, when the others have flushed everything that it has.
    const isLongAway = [...node.disk].every((n) => door.disk.has(n));
    if (node.isCopying || (isLongAway && this.random() < 0.3))
      Object.assign(node, { isCopying: true, disk: new Set(), memory: new Set() });
    const more = [...node.disk, ...node.memory].filter((n) => !group.log.has(n));
    if (more.length > 0)
      throw new Error(`${node.id} joined a group that is missing its transactions ${more.join(", ")}`);
    Object.assign(node, { group, joinsUntil: this.now + 2_000, awaySince: undefined, asks: undefined });
    group.members = [...group.members, node];
    group.view += 1;
    if (!node.isCopying) for (const n of group.log) node.disk.add(n);
  }
}
