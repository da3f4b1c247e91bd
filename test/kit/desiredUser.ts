/** Builds the users of an accounts document, for tests that send one to an agent. */
import type { DesiredUser } from "../../api/wire/users";

/** By default, the user may connect from any host, and has no password, privileges or limits. */
export const buildTestUser = (name: string, overrides: Partial<DesiredUser>): DesiredUser => ({
  owner: `retail/${name}`,
  name,
  present: true,
  adopt: false,
  hosts: ["%"],
  hashes: [],
  require: "none",
  grants: [],
  roles: [],
  limits: { connections: 0, queriesPerHour: 0, updatesPerHour: 0, connectionsPerHour: 0 },
  locked: false,
  ...overrides,
});
