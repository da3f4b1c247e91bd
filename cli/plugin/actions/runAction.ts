/** Shared behaviour of the commands that make changes: create one resource and wait until it finishes. */
import { isApiServerUnavailable, isForbiddenError } from "../../../lib/kube/errors";
import { describeObjectRef, toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import { CLI_EXIT_CODES, CliError, toCliError, type CliExitCode } from "../framework/errors";
import { formatYamlDocuments } from "../framework/output";
import type { FlagDefinitions } from "../framework/flags";
import type { CommandInvocation } from "../framework/command";
import { printKubeContextOnce } from "./confirm";
import { waitForCompletion, type CompletionWaitOptions } from "./waitForCompletion";

export const DRY_RUN_FLAG = {
  "dry-run": {
    type: "string",
    valueName: "MODE",
    optionalValue: true,
    choices: ["client", "server", "none"],
    defaultText: "none",
    help: "Print the resource and its change plan without changing anything. With client, nothing is submitted; with server, the API server must accept it. A bare --dry-run validates on the server if possible.",
  },
} as const satisfies FlagDefinitions;

export const ACTION_FLAGS = {
  ...DRY_RUN_FLAG,
  "no-wait": { type: "boolean", help: "Return immediately instead of waiting for the action to finish." },
  "wait-timeout": {
    type: "string",
    valueName: "DURATION",
    help: "Stop waiting after this long, for example 10m. The action itself continues.",
  },
} as const satisfies FlagDefinitions;

export interface ResourceAction<T extends KubeObject> extends CompletionWaitOptions<T> {
  readonly object: T;
  /** Objects that are created after `object`. The action does not wait for them. */
  readonly dependents?: readonly KubeObject[];
  readonly cancelCommand: string;
  /** Returns the warnings to print after success. */
  readonly listWarnings?: (object: T) => readonly string[] | undefined;
  /** Returns the next steps to print after success. */
  readonly listNextSteps?: (object: T) => readonly string[];
}

/** @throws CliError if the resource is rejected or the action fails */
export async function createResourceAndWait<T extends KubeObject>(
  call: CommandInvocation<typeof ACTION_FLAGS>,
  action: ResourceAction<T>,
): Promise<CliExitCode> {
  const { flags, output } = call;
  if (flags["dry-run"]) return printDryRun(call, action.object, action.dependents);
  const { api } = await call.connect();
  await printKubeContextOnce(call);
  const created = await api.create(action.object);
  const name = describeObjectRef(toObjectRef(action.object));
  if (!created) throw new CliError(`${name} already exists; nothing was changed`);
  for (const dependent of action.dependents ?? []) await createDependent(call, dependent, name);
  if (flags["no-wait"]) {
    output.show(created, () => [`${name} created. To cancel it, run: ${action.cancelCommand}`]);
    return CLI_EXIT_CODES.done;
  }
  const ended = await waitForCompletion(call, action.object, action).catch((error: unknown) => {
    if (!isForbiddenError(error)) throw error;
    throw new CliError(
      `${name} was created and continues to run, but its progress cannot be shown: ${toCliError(error).message}`,
      CLI_EXIT_CODES.forbidden,
    );
  });
  if (!ended) return CLI_EXIT_CODES.interrupted;
  const last = ended.finalObject ?? action.object;
  for (const warning of action.listWarnings?.(last) ?? []) output.printNotice(`Warning: ${warning}`);
  output.show(last, () => [ended.result, ...(action.listNextSteps?.(last) ?? [])]);
  return CLI_EXIT_CODES.done;
}

async function createDependent(
  call: CommandInvocation<typeof ACTION_FLAGS>,
  object: KubeObject,
  owner: string,
): Promise<void> {
  const name = describeObjectRef(toObjectRef(object));
  const created = await (await call.connect()).api.create(object).catch((error: unknown) => {
    const { message, exitCode } = toCliError(error);
    throw new CliError(
      `${owner} was created, but ${name} was not: ${message}. To print all objects, repeat the command with --dry-run=client.`,
      exitCode,
    );
  });
  call.output.printNotice(
    created ? `${name} created.` : `warning: ${name} already exists and was not changed`,
  );
}

/**
 * Prints the objects on standard output, and admission's warnings on standard error. `--dry-run=server` needs
 * the API server's approval, `--dry-run=client` does not ask for it, and a bare `--dry-run` asks if it can.
 */
export async function printDryRun(
  call: CommandInvocation<typeof DRY_RUN_FLAG>,
  object: KubeObject,
  dependents: readonly KubeObject[] = [],
): Promise<CliExitCode> {
  const mode = call.flags["dry-run"];
  const submit = async (): Promise<object[]> => {
    const { api } = await call.connect();
    const accepted: object[] = [];
    for (const one of [object, ...dependents])
      accepted.push(withoutManagedFields(await api.dryRunCreate(one)));
    return accepted;
  };
  const all = mode === "server" ? await submit() : [object, ...dependents];
  const shown = dependents.length > 0 ? all : (all[0] ?? object);
  call.output.show(shown, () => formatYamlDocuments(shown).trimEnd().split("\n"));
  if (mode === "server" || mode === "client") return CLI_EXIT_CODES.done;
  try {
    await submit();
  } catch (error) {
    // Generating a manifest must work without a Kubernetes cluster and without write permissions.
    if (!isApiServerUnavailable(error) && !isForbiddenError(error) && !isUnconfigured(error)) throw error;
    call.output.printNotice(`warning: not validated by the API server: ${toCliError(error).message}`);
  }
  return CLI_EXIT_CODES.done;
}

const withoutManagedFields = (object: KubeObject): object => ({
  ...object,
  metadata: { ...object.metadata, managedFields: undefined },
});

/** Returns true if there is no usable kubeconfig. */
const isUnconfigured = (error: unknown): boolean =>
  error instanceof CliError && error.exitCode === CLI_EXIT_CODES.failed;
