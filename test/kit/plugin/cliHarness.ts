/** Runs CLI commands in process, with a fake terminal and an in-memory Kubernetes API. */
import { Readable } from "node:stream";
import { buildKubeApiPath } from "../../../lib/kube/client";
import type { KubeObject, KubeObjectRef } from "../../../lib/kube/objects";
import {
  KubeError,
  type KubeListPage,
  type KubeListQuery,
  type KubeWatchListener,
} from "../../../lib/kube/port";
import type { TextLineListener } from "../../../lib/kube/stream";
import type { GlobalFlagValues } from "../../../cli/plugin/framework/flags";
import type {
  CapturedProcessOutput,
  CliKubeClient,
  CliCommand,
  CliHost,
  StreamingProcess,
} from "../../../cli/plugin/framework/command";
import type { CliOutputStream } from "../../../cli/plugin/framework/output";
import { KUBECTL_PLUGIN_PROGRAM, type CliProgram } from "../../../cli/plugin/framework/program";
import { runCommandLine } from "../../../cli/plugin/framework/run";
import { PLUGIN_COMMANDS } from "../../../cli/plugin/commands";
import { FakeKube } from "../controller/fakes";

/** Returns a name such as "pods", "porpoise.dev/mysqlclusters" or "pods/log". */
export function formatRbacResource(
  { apiVersion, kind }: Pick<KubeObjectRef, "apiVersion" | "kind">,
  subresource = "",
): string {
  const plural = buildKubeApiPath({ apiVersion, kind }).split("/").at(-1) ?? "";
  const group = apiVersion.includes("/") ? `${apiVersion.split("/")[0]}/` : "";
  return `${group}${plural}${subresource}`;
}

/** Responds with 403, as Kubernetes would, to any request that `isAllowed` does not allow. */
export class FakeCliKubeApi extends FakeKube implements CliKubeClient {
  override readonly objects: Map<string, KubeObject>;
  isAllowed: (verb: string, resource: string) => boolean = () => true;
  /** Log lines by pod and container, such as "shop-0-0/mysql". */
  readonly logs = new Map<string, readonly string[]>();
  readonly responsesByPath = new Map<string, unknown>();
  /** The admission warnings to return for subsequent writes. */
  warnings: readonly string[] = [];
  /** If set, admission rejects dry-run patches with this message. */
  admissionDenial: string | undefined;
  onWarning: (text: string) => void = () => undefined;
  /** The requests received, in order, such as "list pods". */
  readonly requests: string[] = [];

  /** Pass `kube` to share its objects, for example with a controller under test. */
  constructor(kube?: FakeKube) {
    super();
    this.objects = kube?.objects ?? new Map();
  }

  private authorise(verb: string, ref: Pick<KubeObjectRef, "apiVersion" | "kind">, subresource = ""): void {
    const resource = formatRbacResource(ref, subresource);
    this.requests.push(`${verb} ${resource}`);
    if (this.isAllowed(verb, resource)) return;
    const [name, group = ""] = resource.split("/").reverse();
    const message = `${name}.${group} is forbidden: User "ann" cannot ${verb} resource "${name}" in API group "${group}"`;
    throw new KubeError(403, `${verb} ${ref.kind}`, message);
  }

  override async get<T extends KubeObject>(ref: KubeObjectRef): Promise<T | undefined> {
    this.authorise("get", ref);
    return super.get(ref);
  }

  override async list<T extends KubeObject>(query: KubeListQuery): Promise<T[]> {
    this.authorise("list", query);
    return super.list(query);
  }

  override async create(object: KubeObject): Promise<KubeObject | false> {
    this.authorise("create", object);
    for (const warning of this.warnings) this.onWarning(warning);
    return super.create(object);
  }

  override async apply<T extends KubeObject>(object: T): Promise<T> {
    this.authorise("patch", object);
    for (const warning of this.warnings) this.onWarning(warning);
    return super.apply(object);
  }

  override async patch<T extends KubeObject>(ref: KubeObjectRef, change: object): Promise<T> {
    this.authorise("patch", ref);
    return super.patch(ref, change);
  }

  override async delete(ref: KubeObjectRef, uid?: string): Promise<void> {
    this.authorise("delete", ref);
    return super.delete(ref, uid);
  }

  override async dryRunCreate<T extends KubeObject>(object: T): Promise<T> {
    this.authorise("create", object);
    for (const warning of this.warnings) this.onWarning(warning);
    return object;
  }

  async dryRunPatch<T extends KubeObject>(ref: KubeObjectRef, change: object): Promise<T> {
    this.authorise("patch", ref);
    if (this.admissionDenial) throw new KubeError(400, "patch", this.admissionDenial);
    for (const warning of this.warnings) this.onWarning(warning);
    return { ...(await super.get<T>(ref)), ...change } as T;
  }

  async dryRunDelete(ref: KubeObjectRef): Promise<void> {
    this.authorise("delete", ref);
  }

  async page(query: KubeListQuery): Promise<KubeListPage> {
    return { items: await this.list(query), resourceVersion: "1" };
  }

  async watch(query: KubeListQuery, _from: string, listener: KubeWatchListener): Promise<void> {
    this.authorise("watch", query);
    listener.onOpen();
  }

  async streamPodLog(
    pod: KubeObjectRef,
    query: Readonly<Record<string, string>>,
    listener: TextLineListener,
  ): Promise<void> {
    this.authorise("get", pod, "/log");
    const lines = this.logs.get(`${pod.name}/${query["container"]}`);
    if (!lines) throw new KubeError(400, `read the log of ${pod.name}`, "the container has no log");
    for (const line of lines) listener.onLine(line);
  }

  async read(path: string): Promise<unknown> {
    if (!this.responsesByPath.has(path)) throw new KubeError(404, `read ${path}`, "404 page not found");
    return this.responsesByPath.get(path);
  }

  async readText(path: string): Promise<string> {
    return String(await this.read(path));
  }
}

class CapturedOutput implements CliOutputStream {
  text = "";
  constructor(
    public isTerminal = false,
    public columns: number | undefined = undefined,
  ) {}
  write(text: string): void {
    this.text += text;
  }
}

export class CliTestHarness {
  readonly api: FakeCliKubeApi;
  readonly environment: Record<string, string> = {};
  /** The external commands that were run, such as `kubectl exec`. */
  readonly executedCommands: (readonly string[])[] = [];
  /** Supplies the result of an external command whose output the CLI captures. */
  onCapture: (
    program: readonly string[],
    input: string,
  ) => CapturedProcessOutput | Promise<CapturedProcessOutput> = () => ({
    code: 0,
    out: "",
    err: "",
  });
  /** Starts an external command whose output the CLI streams. By default, `onCapture` supplies that output. */
  startProcess = async (program: readonly string[], input: string): Promise<StreamingProcess> => {
    const { out, ...result } = await this.onCapture(program, input);
    const lines = Readable.from(out.split("\n").slice(0, -1));
    return { lines, ended: Promise.resolve(result), stop: () => undefined };
  };
  readonly stoppedCommands = new Set<string>();
  readonly files = new Map<string, Buffer>();
  promptReplies: string[] = [];
  /** Each question, preceded by everything that was printed before it. */
  readonly prompts: string[] = [];
  globalFlags: GlobalFlagValues | undefined;
  nowMs = Date.parse("2026-11-21T12:00:00Z");
  isAtTerminal = false;
  /** Called whenever the command sleeps, so that a test can change the cluster in the meantime. */
  onSleep: () => void | Promise<void> = () => undefined;
  private abortController = new AbortController();

  constructor(
    private readonly program: CliProgram = KUBECTL_PLUGIN_PROGRAM,
    private readonly commands: readonly CliCommand[] = PLUGIN_COMMANDS,
    kube?: FakeKube,
  ) {
    this.api = new FakeCliKubeApi(kube);
  }

  /** Simulates Ctrl-C. */
  stop(): void {
    this.abortController.abort();
  }

  async runCommand(...line: readonly string[]): Promise<{ out: string; err: string; code: number }> {
    this.abortController = new AbortController();
    const [out, err] = [
      new CapturedOutput(this.isAtTerminal, 120),
      new CapturedOutput(this.isAtTerminal, 120),
    ];
    const host: CliHost = {
      environment: this.environment,
      out,
      err,
      inputIsTerminal: this.isAtTerminal,
      nowMs: () => this.nowMs,
      signal: this.abortController.signal,
      pause: async (ms, wake) => {
        if (!wake?.aborted) this.nowMs += ms;
        await this.onSleep();
      },
      prompt: async (question) => {
        this.prompts.push(out.text + err.text + question);
        return this.promptReplies.shift();
      },
      run: async (...program) => {
        this.executedCommands.push(program.flat());
        return 0;
      },
      capture: async (program, args, input) => {
        this.executedCommands.push([program, ...args]);
        return this.onCapture([program, ...args], input);
      },
      start: async (program, args, input) => {
        this.executedCommands.push([program, ...args]);
        const started = input.then((text) => this.startProcess([program, ...args], text));
        async function* readLines(): AsyncGenerator<string> {
          yield* (await started).lines;
        }
        const stop = (): void => {
          this.stoppedCommands.add([program, ...args].join(" "));
          void started.then((process) => process.stop());
        };
        return { lines: readLines(), ended: started.then(({ ended }) => ended), stop };
      },
      save: async (path, content) => {
        if (this.files.has(path)) return false;
        this.files.set(path, content);
        return true;
      },
      connect: async (globalFlags, onWarning) => {
        this.globalFlags = globalFlags;
        this.api.onWarning = onWarning;
        const { namespace = "retail", context = "test" } = globalFlags;
        return { api: this.api, namespace, context, contexts: ["test", "live"] };
      },
      program: this.program,
      commands: this.commands,
    };
    const code = await runCommandLine(line, host);
    return { out: out.text, err: err.text, code };
  }
}
