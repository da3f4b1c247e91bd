/** Generates grants, valid or not, from the server's own privileges and in every accepted spelling. */
import type { Dice } from "./dice";
import { GRANT_OPTION, listAllPrivileges, RESTRICTED_PRIVILEGES, SERVER } from "./model/privileges";
import { foldName, type State } from "./model/state";
import { TABLES, type Grant, type Preset, type Scope } from "./model/steps";

export function generateGrant(dice: Dice, state: State): Grant {
  const { levels, foldsCase } = state.server;
  const scope = generateScope(dice, state);
  const isSystemScope = ["mysql", "%"].includes(scope.database);
  const preset = isSystemScope ? "readOnly" : dice.chance(0.5) ? generatePreset(dice, scope) : undefined;
  const suitable = listAllPrivileges(levels, scope);
  const generatePrivilege = (): string =>
    dice.pick(
      dice.pickWeighted([
        [8, ["SELECT", "INSERT", "DELETE"]],
        [8, suitable],
        [scope === SERVER ? 16 : 3, [...levels.keys()]],
        [scope === SERVER ? 4 : 0, ["PROCESS", "REPLICATION CLIENT", "SHOW DATABASES"]],
        [1, RESTRICTED_PRIVILEGES],
        [2, ["ALL", "ALL", "USAGE", "PROXY", "SELEKT"]],
      ]),
    )!;
  const named = preset
    ? []
    : [...new Set(Array.from({ length: dice.pick([1, 1, 2, 3]) }, generatePrivilege))];
  const grantOption = dice.chance(0.1);
  const spelt = named.map((name) => spellPrivilege(dice, name));
  const spellName = (name: string): string => {
    const cased = foldsCase && !isSystemScope && dice.chance(0.3) ? name.toUpperCase() : name;
    return name !== "*" && dice.chance(0.2) ? `\`${cased}\`` : cased;
  };
  const privileges = dice.chance(0.25) ? [spelt.join(dice.pick([",", ", "]))] : spelt;
  return {
    database: foldName(state.server, scope.database),
    table: foldName(state.server, scope.table),
    ...(preset && { preset }),
    privileges: grantOption ? [...named, GRANT_OPTION] : named,
    written: {
      scope: `${spellName(scope.database)}.${spellName(scope.table)}`,
      ...(preset ? { preset } : { privileges }),
      ...(grantOption && { grantOption }),
    },
  };
}

function generateScope(dice: Dice, { databases, prefix }: State): Scope {
  const database = dice.pick(databases)!.name;
  return dice.pickWeighted<Scope>([
    [12, { database, table: "*" }],
    [6, { database, table: dice.pick(TABLES) }],
    [2, { database: `${prefix}%`, table: "*" }],
    [4, SERVER],
    [1, { database: dice.pick(["mysql", "%"]), table: "*" }],
  ]);
}

function generatePreset(dice: Dice, scope: Scope): Preset {
  const isGlobalOnly = scope === SERVER && dice.chance(0.6);
  return dice.pick<Preset>(
    isGlobalOnly ? ["monitor", "monitor", "cdc", "admin"] : ["readOnly", "readWrite", "owner", "owner"],
  );
}

function spellPrivilege(dice: Dice, name: string): string {
  const words = (name === "ALL" && dice.chance(0.5) ? "ALL PRIVILEGES" : name).split(/[ _]/);
  const text = dice.chance(0.5) ? name : words.join(dice.pick([" ", "_", "  ", "__", "_ "]));
  const cased = dice.pick([text, text, text.toLowerCase(), text[0] + text.slice(1).toLowerCase()]);
  return dice.chance(0.1) ? cased + dice.pick([" ", "_"]) : cased;
}
