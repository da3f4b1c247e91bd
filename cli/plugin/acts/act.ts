/** Shared behaviour of the commands that make changes: create one resource and wait until it finishes. */
import { isAway, isRefusal } from "../../../kube/errors";
import { describeRef, refOf, type KubeObject } from "../../../kube/objects";
import { EXIT, Failure, failureOf, type ExitCode } from "../frame/failure";
import { yamlOf } from "../frame/output";
import type { Switches } from "../frame/switches";
import type { Call } from "../frame/verb";
import { announceContext } from "./confirm";
import { follow, type Followed } from "./follow";

export const DRY_RUN = {
  "dry-run": {
    type: "string",
    value: "MODE",
    optionalValue: true,
    choices: ["client", "server", "none"],
    defaultText: "none",
    help: "Print the resource and its change plan without changing anything. With client, nothing is submitted; with server, the API server must accept it. A bare --dry-run validates on the server if possible.",
  },
} as const satisfies Switches;

export const ACT = {
  ...DRY_RUN,
  "no-wait": { type: "boolean", help: "Return immediately instead of waiting for the action to finish." },
} as const satisfies Switches;

export interface Act<T extends KubeObject> extends Followed<T> {
  readonly object: T;
  readonly cancel: string;
  /** Returns the next steps to print after success. */
  readonly next?: (object: T) => readonly string[];
}

/** @throws CliError if the resource is rejected or the action fails */
export async function carryOut<T extends KubeObject>(call: Call<typeof ACT>, act: Act<T>): Promise<ExitCode> {
  const { switches, output } = call;
  if (switches["dry-run"]) return tryOut(call, act.object);
  const { api } = await call.connect();
  await announceContext(call);
  const made = await api.create(act.object);
  const name = describeRef(refOf(act.object));
  if (!made) throw new Failure(`${name} already exists; nothing was changed`);
  if (switches["no-wait"]) {
    output.show(made, () => [`${name} created. To cancel it, run: ${act.cancel}`]);
    return EXIT.done;
  }
  const ended = await follow(call, act.object, act).catch((error: unknown) => {
    if (!isRefusal(error)) throw error;
    throw new Failure(
      `${name} was created and continues to run, but its progress cannot be shown: ${failureOf(error).message}`,
      EXIT.forbidden,
    );
  });
  if (!ended) return EXIT.interrupted;
  const last = ended.last ?? act.object;
  output.show(last, () => [ended.result, ...(act.next?.(last) ?? [])]);
  return EXIT.done;
}

/**
 * Prints the object on standard output, and admission's warnings on standard error. `--dry-run=server` needs
 * the API server's approval, `--dry-run=client` does not ask for it, and a bare `--dry-run` asks if it can.
 */
export async function tryOut(call: Call<typeof DRY_RUN>, object: KubeObject): Promise<ExitCode> {
  const mode = call.switches["dry-run"];
  const shown =
    mode === "server" ? withoutManagedFields(await (await call.connect()).api.tryOut(object)) : object;
  call.output.show(shown, () => yamlOf(shown).trimEnd().split("\n"));
  if (mode === "server" || mode === "client") return EXIT.done;
  try {
    await (await call.connect()).api.tryOut(object);
  } catch (error) {
    // Generating a manifest must work without a Kubernetes cluster and without write permissions.
    if (!isAway(error) && !isRefusal(error) && !isUnconfigured(error)) throw error;
    call.output.note(`warning: not validated by the API server: ${failureOf(error).message}`);
  }
  return EXIT.done;
}

const withoutManagedFields = (object: KubeObject): object => ({
  ...object,
  metadata: { ...object.metadata, managedFields: undefined },
});

/** Returns true if there is no usable kubeconfig. */
const isUnconfigured = (error: unknown): boolean => error instanceof Failure && error.exit === EXIT.failed;
