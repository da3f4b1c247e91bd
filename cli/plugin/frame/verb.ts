/** What a verb of the plugin is, and what it is called with. */
import type { Kube, Watchable } from "../../../kube/port";
import type { KubeObject, Ref } from "../../../kube/objects";
import type { TextListener } from "../../../kube/stream";
import type { Output, Sink } from "./output";
import type { Program } from "./program";
import type { CommonSwitches, Switches, ValuesOf } from "./switches";

/** A word after the verb, as CLUSTER; completion offers what there is of that name. */
export interface Word {
  readonly name:
    | "CLUSTER"
    | "INSTANCE"
    | "OPTION"
    | "VERB"
    | "SHELL"
    | "VERSION"
    | "BACKUP"
    | "OPERATION"
    | "USER"
    | "ACTION";
  readonly optional?: true;
  /** The last word alone: it may come several times. */
  readonly many?: true;
  readonly choices?: readonly string[];
}

export interface Verb<S extends Switches = Switches> {
  readonly name: string;
  /** One line. */
  readonly help: string;
  readonly words?: readonly Word[];
  readonly switches: S;
  /** What may follow after `--`; absent = nothing may. */
  readonly rest?: string;
  /** Further lines of its help, an example among them. */
  readonly more?: string;
  /** Left out of the list of verbs: for other programs. */
  readonly hidden?: true;
  /** @returns the exit code; nothing = 0. @throws Failure, or any error, which becomes one line */
  run(call: Call<S>): Promise<number | void>;
}

/** Keeps the types of the switches: `call.switches.watch` is a boolean. */
export const verb = <const S extends Switches>(definition: Verb<S>): Verb<S> => definition;

/** The API server as the person who calls sees it. */
export interface Api extends Kube, Pick<Watchable, "page" | "watch"> {
  /** What `create` would store, after all webhooks; nothing is stored. */
  tryOut<T extends KubeObject>(object: T): Promise<T>;
  /** The same of `patch`. */
  tryPatch<T extends KubeObject>(ref: Ref, change: object): Promise<T>;
  /** A server-side dry run of `delete`. */
  tryDelete(ref: Ref): Promise<void>;
  log(pod: Ref, query: Readonly<Record<string, string>>, heard: TextListener): Promise<void>;
  /** What is no object of a kind, as /version. */
  read(path: string, timeoutMs?: number): Promise<unknown>;
  /** What is no JSON, as the metrics of a pod. */
  text(path: string, timeoutMs?: number): Promise<string>;
}

/** An API server, and where on it the person stands. */
export interface Connection {
  readonly api: Api;
  /** Of -n, else of the context of the kubeconfig, else "default". */
  readonly namespace: string;
  readonly context: string;
  /** All that the kubeconfig has. */
  readonly contexts: readonly string[];
}

export interface Call<S extends Switches = Switches> {
  /** After the verb. */
  readonly words: readonly string[];
  /** After `--`. */
  readonly rest: readonly string[];
  readonly switches: ValuesOf<S>;
  readonly common: CommonSwitches;
  readonly output: Output;
  readonly world: World;
  /** Asked once; a verb that needs no cluster never asks. @throws Failure */
  connect(): Promise<Connection>;
}

/** What a program wrote, and its exit code. */
export interface Answered {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** All that the plugin touches besides the API server; tests have another one. */
export interface World {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly out: Sink;
  readonly err: Sink;
  readonly inputIsTerminal: boolean;
  nowMs(): number;
  /** Ctrl-C. */
  readonly signal: AbortSignal;
  /** Waits, or ends at once when `signal` does. */
  pause(ms: number): Promise<void>;
  /** One line from the person; undefined = there is none to ask. */
  ask(question: string): Promise<string | undefined>;
  /** Runs a program on this terminal. @returns its exit code */
  run(program: string, words: readonly string[]): Promise<number>;
  /** Runs a program beside the terminal. @param input what it reads */
  read(program: string, words: readonly string[], input: string): Promise<Answered>;
  /** Writes a new file that only its owner reads. @returns false when there is one */
  save(path: string, content: Buffer): Promise<boolean>;
  /** @param warned hears what admission says to a change that it lets pass */
  connect(common: CommonSwitches, warned: (text: string) => void): Promise<Connection>;
  readonly program: Program;
  /** The verbs there are, for help and completion. */
  readonly verbs: readonly Verb[];
}
