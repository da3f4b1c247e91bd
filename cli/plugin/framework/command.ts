import type { KubeClient, KubeWatchSource } from "../../../lib/kube/port";
import type { KubeObject, KubeObjectRef } from "../../../lib/kube/objects";
import type { TextLineListener } from "../../../lib/kube/stream";
import type { CommandOutput, CliOutputStream } from "./output";
import type { CliProgram } from "./program";
import type { GlobalFlagValues, FlagDefinitions, FlagValues } from "./flags";

/** A positional argument. Its name is shown in the usage line and selects the completion candidates. */
export interface PositionalArgument {
  readonly name:
    | "CLUSTER"
    | "INSTANCE"
    | "OPTION"
    | "COMMAND"
    | "SHELL"
    | "VERSION"
    | "BACKUP"
    | "OPERATION"
    | "GTID"
    | "USER"
    | "FILE"
    | "ACTION";
  readonly optional?: true;
  /** The argument can be repeated. Only the last argument can have this. */
  readonly repeatable?: true;
  readonly choices?: readonly string[];
}

export interface CliCommand<S extends FlagDefinitions = FlagDefinitions> {
  readonly name: string;
  /** A one-line summary, without a final full stop. */
  readonly help: string;
  readonly args?: readonly PositionalArgument[];
  readonly flags: S;
  /** The placeholder for the arguments after `--`. If absent, none are accepted. */
  readonly trailingArgsName?: string;
  /** The paragraphs that follow the summary in the help. They are wrapped when printed. */
  readonly description?: readonly string[];
  /** Example command lines, each preceded by a `#` comment. */
  readonly examples?: string;
  /** Omits a command that is meant for other programs from the help and from completion. */
  readonly hidden?: true;
  /** Returns the exit code, or nothing for success. Any error that it throws is printed as one line. */
  run(call: CommandInvocation<S>): Promise<number | void>;
}

/** Preserves the types of the flags, so that `call.flags.watch` is a boolean, for example. */
export const defineCommand = <const S extends FlagDefinitions>(definition: CliCommand<S>): CliCommand<S> =>
  definition;

/** A Kubernetes client that uses the user's credentials. */
export interface CliKubeClient extends KubeClient, Pick<KubeWatchSource, "page" | "watch"> {
  /** A server-side dry run of `create`. Returns the object as it would be stored. */
  dryRunCreate<T extends KubeObject>(object: T): Promise<T>;
  dryRunPatch<T extends KubeObject>(ref: KubeObjectRef, change: object): Promise<T>;
  dryRunDelete(ref: KubeObjectRef): Promise<void>;
  streamPodLog(
    pod: KubeObjectRef,
    query: Readonly<Record<string, string>>,
    listener: TextLineListener,
  ): Promise<void>;
  /** Reads JSON from a path that is not a resource, such as /version. */
  read(path: string, timeoutMs?: number): Promise<unknown>;
  /** Reads plain text, such as a pod's metrics. */
  readText(path: string, timeoutMs?: number): Promise<string>;
}

export interface KubeconfigConnection {
  readonly api: CliKubeClient;
  /** The value of -n, otherwise the context's namespace, otherwise "default". */
  readonly namespace: string;
  readonly context: string;
  readonly contexts: readonly string[];
}

export interface CommandInvocation<S extends FlagDefinitions = FlagDefinitions> {
  readonly args: readonly string[];
  /** The arguments after `--`. */
  readonly trailingArgs: readonly string[];
  readonly flags: FlagValues<S>;
  readonly globalFlags: GlobalFlagValues;
  /** The value of --wait-timeout, which is parsed before the command changes anything. */
  readonly waitLimitMs?: number;
  readonly output: CommandOutput;
  readonly host: CliHost;
  /**
   * Connects on first use, so that commands that work offline need no kubeconfig.
   * @throws CliError
   */
  connect(): Promise<KubeconfigConnection>;
}

export interface CapturedProcessOutput {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** A child process whose output is read while it runs. Its standard input stays open until `stop`. */
export interface StreamingProcess {
  /** The lines of standard output. The process blocks while they are not read. */
  readonly lines: AsyncIterable<string>;
  /** Resolves when the process has ended and its output has been read. */
  readonly ended: Promise<Omit<CapturedProcessOutput, "out">>;
  /** Closes standard input, and kills the process if that does not end it promptly. */
  stop(): void;
}

/** The terminal, clock, processes and files that commands use. Tests substitute a fake. */
export interface CliHost {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly out: CliOutputStream;
  readonly err: CliOutputStream;
  readonly inputIsTerminal: boolean;
  nowMs(): number;
  /** Aborted on Ctrl-C. */
  readonly signal: AbortSignal;
  /** Sleeps, but returns early if `signal` or `wake` is aborted. */
  pause(ms: number, wake?: AbortSignal): Promise<void>;
  /** Reads one line from the user. Returns undefined if there is no terminal. */
  prompt(question: string): Promise<string | undefined>;
  /** Runs a program on the user's terminal and returns its exit code. */
  run(program: string, args: readonly string[]): Promise<number>;
  /** Runs a program with `input` as its standard input, and captures its output. */
  capture(
    program: string,
    args: readonly string[],
    input: string,
    limitMs?: number,
  ): Promise<CapturedProcessOutput>;
  /** Starts a program, and writes `input` to its standard input. */
  start(program: string, args: readonly string[], input: Promise<string>): Promise<StreamingProcess>;
  /** Writes a new file that only its owner can read. Returns false if the file already exists. */
  save(path: string, content: Buffer): Promise<boolean>;
  /** @param onWarning receives admission warnings */
  connect(globalFlags: GlobalFlagValues, onWarning: (text: string) => void): Promise<KubeconfigConnection>;
  readonly program: CliProgram;
  readonly commands: readonly CliCommand[];
}
