/** Determines what the external servers have committed and whether they can still accept writes. */
import { getErrorMessage } from "../../lib/errorMessage";
import { formatGtidSet, parseGtidSet } from "../../api/mysql/gtid";
import type { ExternalLinkSource } from "../../api/wire/link";
import type { ExternalServerConfig, ExternalServerState } from "../../api/wire/externalServer";
import { computeAccountFingerprint } from "./accountFingerprint";
import { readAccount } from "./accounts";
import { runMigrationPreflight } from "./preflight";
import { PROVIDER_DETECTION_VARIABLES, detectManagedProvider } from "./providers";
import { formatEndpoint, ExternalServerSession, type CommittedGtidReader } from "./server";

/** Kept short because writers are waiting during a cutover. */
const QUERY_TIMEOUT_MS = 3_000;

/** A Group Replication primary is the only kind of primary that also has a running channel. */
const RUNNING_CHANNELS =
  "SELECT channel_name name FROM performance_schema.replication_connection_status WHERE service_state <> 'OFF'";
const MEMBER = "SELECT * FROM performance_schema.replication_group_members WHERE member_id = @@server_uuid";

interface Role {
  readonly closedTo: "nobody" | "clients" | "all";
  /** The instruction for making the server read-only, without a final full stop. */
  readonly closedBy: string;
  readonly isReplica: boolean;
}

export type ExternalEndpointStatus = { readonly name: string } & (
  | { readonly silent: string }
  | (Role & { readonly gtids: string })
);

export async function readExternalSourceState(
  { outside, destination }: ExternalLinkSource,
  { checked, committed }: { readonly checked: boolean; readonly committed: CommittedGtidReader },
): Promise<ExternalServerState> {
  const probes = outside.endpoints.map((endpoint) => probeEndpoint(outside, endpoint, committed));
  const state = summariseExternalEndpoints(await Promise.all(probes));
  if (!checked) return state;
  try {
    const server = await ExternalServerSession.connectToAny(outside);
    return {
      ...state,
      ...(await runCutoverChecks(server, { outside, destination }).finally(() => server.close())),
    };
  } catch (error) {
    return { ...state, obstacles: [`${getErrorMessage(error)}.`] };
  }
}

async function runCutoverChecks(
  server: ExternalServerSession,
  source: ExternalLinkSource,
): Promise<Pick<ExternalServerState, "obstacles" | "notes" | "accounts">> {
  const { obstacles, notes } = await runMigrationPreflight(server, source);
  // An obstacle may be the lack of the privilege to read accounts.
  if (obstacles.length > 0) return { obstacles, notes };
  const accounts = [];
  for (const name of source.destination.users ?? [])
    accounts.push({ name, fingerprint: computeAccountFingerprint(await readAccount(server, name)) });
  return { obstacles, notes, accounts };
}

async function probeEndpoint(
  outside: ExternalServerConfig,
  endpoint: ExternalServerConfig["endpoints"][number],
  committed: CommittedGtidReader,
): Promise<ExternalEndpointStatus> {
  const name = formatEndpoint(endpoint);
  let server: ExternalServerSession | undefined;
  try {
    server = await ExternalServerSession.connect(outside, endpoint, QUERY_TIMEOUT_MS);
    const role = await (server.isMariadb ? readMariadbRole : readMysqlRole)(server);
    // The GTIDs are read last, so that the set is final if the server is read-only.
    return { name, ...role, gtids: formatGtidSet(await committed(server)) };
  } catch (error) {
    return { name, silent: getErrorMessage(error) };
  } finally {
    server?.close();
  }
}

async function readMysqlRole(server: ExternalServerSession): Promise<Role> {
  const { clients, everybody } = await server.row(
    "SELECT @@GLOBAL.read_only clients, @@GLOBAL.super_read_only everybody",
  );
  const [channels, member] = [await server.rows(RUNNING_CHANNELS), await server.row(MEMBER)];
  const isOwn = ({ name }: Readonly<Record<string, unknown>>): boolean =>
    name === "group_replication_applier" && member["MEMBER_ROLE"] === "PRIMARY";
  const closedTo = Number(everybody) === 1 ? "all" : Number(clients) === 1 ? "clients" : "nobody";
  return {
    closedTo,
    isReplica: !channels.every(isOwn),
    closedBy: await describeHowToClose(server, "super_read_only"),
  };
}

async function describeHowToClose(server: ExternalServerSession, variable: string): Promise<string> {
  const provider = detectManagedProvider(
    await server.readVariables(["version", ...PROVIDER_DETECTION_VARIABLES]),
  );
  return provider?.describeHowToSet("read_only=1") ?? `Run on the source: SET GLOBAL ${variable}=ON`;
}

async function readMariadbRole(server: ExternalServerSession): Promise<Role> {
  const { clients } = await server.row("SELECT @@GLOBAL.read_only clients");
  const { Value: channels } = await server.row("SHOW GLOBAL STATUS LIKE 'Slaves_running'");
  return {
    closedTo: Number(clients) === 1 ? "clients" : "nobody",
    isReplica: Number(channels) !== 0,
    closedBy: await describeHowToClose(server, "read_only"),
  };
}

/** `open` is what the cutover is still waiting for, as a phrase that follows "Waiting for". */
export function summariseExternalEndpoints(all: readonly ExternalEndpointStatus[]): ExternalServerState {
  const responsive = all.flatMap((one) => ("silent" in one ? [] : [one]));
  const silent = all.flatMap((one) => ("silent" in one ? [one] : []))[0];
  const writable = responsive.find(({ closedTo }) => closedTo === "nobody");
  const open = [
    writable && `source server ${writable.name} to become read-only. ${writable.closedBy}`,
    // An unresponsive endpoint may have become the primary.
    silent && `source server ${silent.name} to respond or to be removed from the endpoints: ${silent.silent}`,
    responsive.every(({ isReplica }) => isReplica)
      ? "a source endpoint that is not a replica: add the source's primary to the endpoints, or stop replication on the source"
      : undefined,
  ].find((why) => why !== undefined);
  return {
    gtids: formatGtidSet(parseGtidSet(responsive.map(({ gtids }) => gtids).join(","))),
    isWritable: writable !== undefined,
    isSealed: responsive.every(({ closedTo }) => closedTo === "all"),
    ...(open !== undefined && { open }),
  };
}
