/** The interface that scripts rely on: the subcommands, flags and `-o json` keys of both commands. */
import { basename, join } from "node:path";
import ts from "typescript";
import type { CliProgram } from "../../../cli/plugin/framework/program";
import type { FlagDefinitions } from "../../../cli/plugin/framework/flags";
import type { CliCommand } from "../../../cli/plugin/framework/command";

/** Lists every subcommand, flag, short flag and enumerated value of the checkout in `root`. */
export async function listCommandLines(root: string): Promise<string[]> {
  const { KUBECTL_PLUGIN_PROGRAM } = await import(join(root, "cli/plugin/framework/program.ts"));
  const { PLUGIN_COMMANDS } = await import(join(root, "cli/plugin/commands.ts"));
  const { INSTALLER_PROGRAM, buildInstallerCommands } = await import(join(root, "cli/porpoise/commands.ts"));
  const product = { version: "", buildManifests: () => [] };
  return [
    ...listProgram(KUBECTL_PLUGIN_PROGRAM, PLUGIN_COMMANDS),
    ...listProgram(INSTALLER_PROGRAM, buildInstallerCommands(product)),
  ];
}

function listProgram(program: CliProgram, commands: readonly CliCommand[]): string[] {
  const subcommands = commands.flatMap(({ name, args = [], flags }) => {
    const operands = args.flatMap(({ choices = [] }) => choices);
    return [name, ...[...operands, ...listFlags(flags)].map((word) => `${name} ${word}`)];
  });
  return [...listFlags(program.globalFlags), ...subcommands].map((line) => `${program.name} ${line}`);
}

const listFlags = (flags: FlagDefinitions): string[] =>
  Object.entries(flags).flatMap(([name, { short, choices = [] }]) => [
    `--${name}`,
    ...(short === undefined ? [] : [`--${name} (-${short})`]),
    ...choices.map((choice) => `--${name}=${choice}`),
  ]);

/**
 * Lists the keys that each subcommand can print with `-o json`. They are read from the type of the value
 * that is passed to `output.show` or `output.stream`, so optional keys are included.
 */
export function listJsonKeys(root: string, paths: readonly string[]): string[] {
  const files = paths.filter((path) => /^cli\/\w+\/commands\/\w+\.ts$/.test(path));
  const options = { strict: true, types: [], lib: ["lib.es2022.d.ts"], module: ts.ModuleKind.Preserve };
  const host = ts.createCompilerHost(options);
  // Packages contribute no keys, and parsing their declarations would take most of the time.
  host.fileExists = (path) => !/node_modules\/(?!valibot|typescript)/.test(path) && ts.sys.fileExists(path);
  const program = ts.createProgram(
    files.map((path) => join(root, path)),
    options,
    host,
  );
  const checker = program.getTypeChecker();
  return files.flatMap((path) => {
    const command = `${path.startsWith("cli/plugin") ? "kubectl " : ""}porpoise ${basename(path, ".ts")}`;
    const keys: string[] = [];
    const visit = (node: ts.Node): void => {
      if (ts.isCallExpression(node) && /\boutput\.(show|stream)$/.test(node.expression.getText()))
        keys.push(...listKeys(checker, checker.getTypeAtLocation(node.arguments[0]), ""));
      ts.forEachChild(node, visit);
    };
    visit(program.getSourceFile(join(root, path))!);
    return keys.map((key) => `${command}: ${key}`);
  });
}

function listKeys(checker: ts.TypeChecker, type: ts.Type, path: string): string[] {
  if (type.isUnion()) return type.types.flatMap((member) => listKeys(checker, member, path));
  if (!(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection))) return [];
  const item = type.getNumberIndexType();
  if (item) return listKeys(checker, item, `${path}[]`);
  // The fields of Kubernetes objects are recorded from the CRDs.
  if (type.getProperty("apiVersion")) return [`${path}.apiVersion`];
  return type.getProperties().flatMap((property) => {
    const key = `${path}.${property.name}`;
    return [key, ...listKeys(checker, checker.getTypeOfSymbol(property), key)];
  });
}
