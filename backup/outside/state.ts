/** Determines what the external servers have committed and whether they can still accept writes. */
import { errorText } from "../../api/kinds/errorText";
import { formatGtidSet, parseGtidSet } from "../../api/mysql/gtid";
import type { FromOutside } from "../../api/wire/link";
import type { Outside, OutsideState } from "../../api/wire/outside";
import { check } from "./check";
import { PROVIDER_VARIABLES, providerOf } from "./providers";
import { nameOf, OutsideServer, type ReadCommitted } from "./server";

/** Kept short because writers are waiting during a cutover. */
const ANSWER_MS = 3_000;

/** A Group Replication primary is the only kind of primary that also has a running channel. */
const FOLLOWS =
  "SELECT channel_name name FROM performance_schema.replication_connection_status WHERE service_state <> 'OFF'";
const MEMBER = "SELECT * FROM performance_schema.replication_group_members WHERE member_id = @@server_uuid";

interface Role {
  readonly closedTo: "nobody" | "clients" | "all";
  /** The instruction for making the server read-only, without a final full stop. */
  readonly closedBy: string;
  readonly isReplica: boolean;
}

export type Seen = { readonly name: string } & (
  | { readonly silent: string }
  | (Role & { readonly gtids: string })
);

export async function stateOf(
  { outside, destination }: FromOutside,
  { checked, committed }: { readonly checked: boolean; readonly committed: ReadCommitted },
): Promise<OutsideState> {
  const looks = outside.endpoints.map((endpoint) => look(outside, endpoint, committed));
  const state = stateFrom(await Promise.all(looks));
  if (!checked) return state;
  try {
    const server = await OutsideServer.first(outside);
    return { ...state, ...(await check(server, { outside, destination }).finally(() => server.close())) };
  } catch (error) {
    return { ...state, obstacles: [`${errorText(error)}.`] };
  }
}

async function look(
  outside: Outside,
  endpoint: Outside["endpoints"][number],
  committed: ReadCommitted,
): Promise<Seen> {
  const name = nameOf(endpoint);
  let server: OutsideServer | undefined;
  try {
    server = await OutsideServer.at(outside, endpoint, ANSWER_MS);
    const role = await (server.isMariadb ? ofMariadb : ofMysql)(server);
    // The GTIDs are read last, so that the set is final if the server is read-only.
    return { name, ...role, gtids: formatGtidSet(await committed(server)) };
  } catch (error) {
    return { name, silent: errorText(error) };
  } finally {
    server?.close();
  }
}

async function ofMysql(server: OutsideServer): Promise<Role> {
  const { clients, everybody } = await server.row(
    "SELECT @@GLOBAL.read_only clients, @@GLOBAL.super_read_only everybody",
  );
  const [channels, member] = [await server.rows(FOLLOWS), await server.row(MEMBER)];
  const isOwn = ({ name }: Readonly<Record<string, unknown>>): boolean =>
    name === "group_replication_applier" && member["MEMBER_ROLE"] === "PRIMARY";
  const closedTo = Number(everybody) === 1 ? "all" : Number(clients) === 1 ? "clients" : "nobody";
  const provider = providerOf(await server.variables(["version", ...PROVIDER_VARIABLES]));
  const closedBy = provider
    ? provider.describeHowToSet("read_only=1")
    : "Run on the source: SET GLOBAL super_read_only=ON";
  return { closedTo, isReplica: !channels.every(isOwn), closedBy };
}

async function ofMariadb(server: OutsideServer): Promise<Role> {
  const { clients } = await server.row("SELECT @@GLOBAL.read_only clients");
  const { Value: channels } = await server.row("SHOW GLOBAL STATUS LIKE 'Slaves_running'");
  return {
    closedTo: Number(clients) === 1 ? "clients" : "nobody",
    isReplica: Number(channels) !== 0,
    closedBy: "Run on the source: SET GLOBAL read_only=ON",
  };
}

/** `open` is what the cutover is still waiting for, as a phrase that follows "Waiting for". */
export function stateFrom(all: readonly Seen[]): OutsideState {
  const answers = all.flatMap((one) => ("silent" in one ? [] : [one]));
  const silent = all.flatMap((one) => ("silent" in one ? [one] : []))[0];
  const writable = answers.find(({ closedTo }) => closedTo === "nobody");
  const open = [
    writable && `source server ${writable.name} to become read-only. ${writable.closedBy}`,
    // An unresponsive endpoint may have become the primary.
    silent && `source server ${silent.name} to respond or to be removed from the endpoints: ${silent.silent}`,
    answers.every(({ isReplica }) => isReplica)
      ? "a source endpoint that is not a replica: add the source's primary to the endpoints, or stop replication on the source"
      : undefined,
  ].find((why) => why !== undefined);
  return {
    gtids: formatGtidSet(parseGtidSet(answers.map(({ gtids }) => gtids).join(","))),
    isWritable: writable !== undefined,
    isSealed: answers.every(({ closedTo }) => closedTo === "all"),
    ...(open !== undefined && { open }),
  };
}
