/** Creates an account or a database with SQL, and follows the status messages until a resource has adopted it. */
import { waitFor } from "../kit/waits";
import { applyOrThrow, findResource, type ResourceName } from "./admission";
import { getReadyMessage, toResourceName } from "./checkResources";
import { getSqlUserName } from "./generateStep";
import { findByName, foldName, type State } from "./model/state";
import type { Step } from "./model/steps";
import type { SharedCluster } from "./sharedCluster";

/** Both passwords of the account must stop working, so the history tries the one that MySQL merely retains. */
export const PASSWORD_BEFORE_ADOPTION = "before-adoption";
const DEADLINE_MS = 60_000;

async function applyAndWait(
  shared: SharedCluster,
  id: ResourceName,
  fields: object,
  message = "",
): Promise<void> {
  const { kube } = shared.controller;
  await applyOrThrow(kube, id, fields);
  await shared.sync();
  await waitFor(`${id.name} to report "${message}"`, { deadlineMs: DEADLINE_MS }, () => {
    const resource = findResource(kube, id);
    const isCurrent = resource?.status?.observedGeneration === resource?.metadata.generation;
    const text = getReadyMessage(resource);
    return isCurrent && resource?.status?.phase !== "Pending" && text.includes(message)
      ? { value: true }
      : text;
  });
}

/** `fields` is the step's spec as it is written. Afterwards, the resource has exactly that spec. */
export async function adoptUser(
  shared: SharedCluster,
  state: State,
  { user, spec, surplusHost }: Extract<Step, { kind: "adoptUser" }>,
  fields: object,
): Promise<void> {
  const id = { kind: "MySQLUser", namespace: findByName(state.users, user).namespace, name: user } as const;
  const hosts = [...spec.hosts, ...(surplusHost === undefined ? [] : [surplusHost])];
  for (const account of hosts.map((host) => `${user}@'${host}'`))
    for (const sql of [
      `CREATE USER ${account} IDENTIFIED BY '${PASSWORD_BEFORE_ADOPTION}'`,
      `ALTER USER ${account} IDENTIFIED BY 'newer' RETAIN CURRENT PASSWORD`,
      `GRANT ALL ON ${state.lookalike}.* TO ${account} WITH GRANT OPTION`,
      `GRANT SELECT, INSERT (id), UPDATE (id) ON ${state.lookalike}.t TO ${account}`,
      `GRANT PROCESS, DELETE, ROLE_ADMIN ON *.* TO ${account} WITH GRANT OPTION`,
      `GRANT ${getSqlUserName(state)} TO ${account} WITH ADMIN OPTION`,
      `SET DEFAULT ROLE ALL TO ${account}`,
    ])
      await shared.primary.sql(sql);

  const readGrants = async (): Promise<string> =>
    JSON.stringify(await shared.primary.sql(`SHOW GRANTS FOR ${user}@'${hosts[0]}'`));
  const before = await readGrants();
  await applyAndWait(shared, id, fields, "Set spec.adopt: true");
  if ((await readGrants()) !== before) throw new Error(`${user} was changed without spec.adopt`);
  if (surplusHost !== undefined)
    await applyAndWait(shared, id, { ...fields, adopt: true }, `${user}@${surplusHost} does not belong`);
  await applyAndWait(shared, id, { ...fields, adopt: true, hosts });
  await applyOrThrow(shared.controller.kube, id, fields);
}

export async function adoptDatabase(
  shared: SharedCluster,
  state: State,
  { database, spec }: Extract<Step, { kind: "adoptDatabase" }>,
): Promise<void> {
  const { namespace } = findByName(state.databases, database);
  const id = { kind: "MySQLDatabase", namespace, name: toResourceName(database) } as const;
  const table = `${foldName(state.server, database)}.t`;
  await shared.primary.sql(`CREATE DATABASE ${database}`);
  await shared.primary.sql(`CREATE TABLE ${table} (id INT AUTO_INCREMENT PRIMARY KEY)`);
  await applyAndWait(shared, id, { name: database, ...spec, readOnly: true }, "Set spec.adopt: true");
  // This fails if the database was made read-only without spec.adopt.
  await shared.primary.sql(`INSERT INTO ${table} VALUES ()`);
  await applyAndWait(shared, id, { name: database, ...spec, adopt: true }, "matches the spec");
  await applyOrThrow(shared.controller.kube, id, { name: database, ...spec });
}
