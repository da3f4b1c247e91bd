/** Types for defining and invoking commands. */
import type { Kube, Watchable } from "../../../kube/port";
import type { KubeObject, Ref } from "../../../kube/objects";
import type { TextListener } from "../../../kube/stream";
import type { Output, Sink } from "./output";
import type { Program } from "./program";
import type { CommonSwitches, Switches, ValuesOf } from "./switches";

/** A positional argument. Its name is shown in the usage line and selects the completion candidates. */
export interface Word {
  readonly name:
    | "CLUSTER"
    | "INSTANCE"
    | "OPTION"
    | "COMMAND"
    | "SHELL"
    | "VERSION"
    | "BACKUP"
    | "OPERATION"
    | "USER"
    | "ACTION";
  readonly optional?: true;
  /** The argument can be repeated. Only the last argument can have this. */
  readonly many?: true;
  readonly choices?: readonly string[];
}

export interface Verb<S extends Switches = Switches> {
  readonly name: string;
  /** A one-line summary, without a final full stop. */
  readonly help: string;
  /** The positional arguments. */
  readonly words?: readonly Word[];
  /** The command's own flags. */
  readonly switches: S;
  /** The placeholder for the arguments after `--`. If absent, none are accepted. */
  readonly rest?: string;
  /** The paragraphs that follow the summary in the help. They are wrapped when printed. */
  readonly description?: readonly string[];
  /** Example command lines, each preceded by a `#` comment. */
  readonly examples?: string;
  /** Omits a command that is meant for other programs from the help and from completion. */
  readonly hidden?: true;
  /** Returns the exit code, or nothing for success. Any error that it throws is printed as one line. */
  run(call: Call<S>): Promise<number | void>;
}

/** Preserves the types of the flags, so that `call.switches.watch` is a boolean, for example. */
export const verb = <const S extends Switches>(definition: Verb<S>): Verb<S> => definition;

/** A Kubernetes client that uses the user's credentials. */
export interface Api extends Kube, Pick<Watchable, "page" | "watch"> {
  /** A server-side dry run of `create`. Returns the object as it would be stored. */
  tryOut<T extends KubeObject>(object: T): Promise<T>;
  /** A server-side dry run of `patch`. */
  tryPatch<T extends KubeObject>(ref: Ref, change: object): Promise<T>;
  /** A server-side dry run of `delete`. */
  tryDelete(ref: Ref): Promise<void>;
  log(pod: Ref, query: Readonly<Record<string, string>>, heard: TextListener): Promise<void>;
  /** Reads JSON from a path that is not a resource, such as /version. */
  read(path: string, timeoutMs?: number): Promise<unknown>;
  /** Reads plain text, such as a pod's metrics. */
  text(path: string, timeoutMs?: number): Promise<string>;
}

/** A Kubernetes client with the selected namespace and context. */
export interface Connection {
  readonly api: Api;
  /** The value of -n, otherwise the context's namespace, otherwise "default". */
  readonly namespace: string;
  readonly context: string;
  /** All contexts in the kubeconfig. */
  readonly contexts: readonly string[];
}

export interface Call<S extends Switches = Switches> {
  /** The positional arguments. */
  readonly words: readonly string[];
  /** The arguments after `--`. */
  readonly rest: readonly string[];
  readonly switches: ValuesOf<S>;
  readonly common: CommonSwitches;
  readonly output: Output;
  readonly world: World;
  /**
   * Connects on first use, so that commands that work offline need no kubeconfig.
   * @throws CliError
   */
  connect(): Promise<Connection>;
}

export interface Answered {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** The terminal, clock, processes and files that commands use. Tests substitute a fake. */
export interface World {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly out: Sink;
  readonly err: Sink;
  readonly inputIsTerminal: boolean;
  nowMs(): number;
  /** Aborted on Ctrl-C. */
  readonly signal: AbortSignal;
  /** Sleeps, but returns early if `signal` is aborted. */
  pause(ms: number): Promise<void>;
  /** Reads one line from the user. Returns undefined if there is no terminal. */
  ask(question: string): Promise<string | undefined>;
  /** Runs a program on the user's terminal and returns its exit code. */
  run(program: string, words: readonly string[]): Promise<number>;
  /** Runs a program with `input` as its standard input, and captures its output. */
  read(program: string, words: readonly string[], input: string): Promise<Answered>;
  /** Writes a new file that only its owner can read. Returns false if the file already exists. */
  save(path: string, content: Buffer): Promise<boolean>;
  /** @param warned receives admission warnings */
  connect(common: CommonSwitches, warned: (text: string) => void): Promise<Connection>;
  readonly program: Program;
  /** The available commands, for help and completion. */
  readonly verbs: readonly Verb[];
}
