/** Checks, without a server, that the generated histories reach the situations that they exist for. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Dice } from "./dice";
import { generateFirstState, generateStep } from "./generateStep";
import type { PrivilegeLevels } from "./model/privileges";
import type { State } from "./model/state";
import { DECLARABLE_HOSTS } from "./model/steps";
import { applyStep, judgeUser } from "./model/transitions";

const LEVELS: PrivilegeLevels = new Map([
  ...["SELECT", "INSERT", "UPDATE", "DELETE", "SHOW VIEW", "TRIGGER"].map((name) => [name, "table"] as const),
  ...["EXECUTE", "EVENT", "LOCK TABLES", "CREATE TEMPORARY TABLES"].map(
    (name) => [name, "database"] as const,
  ),
  ...["PROCESS", "ROLE_ADMIN"].map((name) => [name, "server"] as const),
]);

const listSituations = ({ users }: State): string[] =>
  users.flatMap(({ accounts, obstacles, isRetained }) => [
    ...obstacles,
    ...(isRetained ? ["retained"] : []),
    ...(accounts.some(({ isClosed }) => isClosed) ? ["keptDefiner"] : []),
    ...(accounts.some(({ host }) => !DECLARABLE_HOSTS.includes(host)) ? ["substituteHost"] : []),
    ...(accounts.some(({ roles }) => roles.length > 0) ? ["role"] : []),
  ]);

function runWithoutServer(seed: number): string[] {
  const dice = new Dice(seed);
  let state = generateFirstState(dice, seed, { levels: LEVELS, foldsCase: false });
  return Array.from({ length: 40 }, (_, count) => {
    const step = generateStep(dice, state, { count, onlyUsers: false, without: [] });
    const user = state.users.find(({ name }) => "user" in step && name === step.user);
    if (step.kind === "applyUser" && judgeUser(state, user!, step.spec) === "reject") return ["rejected"];
    state = applyStep(state, step);
    return [step.kind, ...listSituations(state)];
  }).flat();
}

test("generated account histories reach every kind of step, obstacle and closed account", () => {
  const reached = new Set(Array.from({ length: 12 }, (_, seed) => runWithoutServer(seed)).flat());
  const expected = `adoptDatabase adoptUser applyDatabase applyUser blockDatabase compromise createTable define
    deleteDatabase deleteUser dropObject editPassword forbidden keptDefiner missingTable namesake refused rejected
    retained role rotate setNamespace substituteHost`;
  expect([...reached].sort()).toEqual(expected.split(/\s+/));
});

test("the model of accounts imports nothing from outside its folder", () => {
  const folder = join(__dirname, "model");
  const imports = readdirSync(folder).flatMap(
    (file) => readFileSync(join(folder, file), "utf8").match(/(?<=\bfrom ")[^"]+/g) ?? [],
  );
  expect(imports.filter((path) => !/^\.\/\w+$/.test(path))).toEqual([]);
});
