/**
 * Emulates a pod for backup Jobs without Kubernetes. It has its own network and disk, and its processes exit
 * together.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { startJob, type Job } from "../../testkit/process/backupJob";
import { NO_CLOUD } from "../../testkit/stores/servers";
import { connect, disconnect, type Cable } from "../faults/network";
import { childrenOf, descendants, send, wordsOf } from "../faults/processes";
import { Shim } from "../faults/shim";
import { Volume } from "./volume";

export interface PodOptions {
  readonly cable: Cable;
  /** The directory for the pod's configuration, log and disk. */
  readonly directory: string;
  readonly megabytes: number;
  readonly shimLibrary: string;
  /** Path of the backup.js bundle. */
  readonly program: string;
}

export class Pod {
  /** The Jobs that the pod has run, oldest first. */
  readonly jobs: Job[] = [];

  private constructor(
    private readonly options: PodOptions,
    readonly disk: Volume,
    readonly shim: Shim,
  ) {}

  static async create(options: PodOptions): Promise<Pod> {
    const { directory, cable, megabytes, shimLibrary } = options;
    mkdirSync(directory);
    await connect(cable);
    const disk = await Volume.mount(join(directory, "disk"), megabytes);
    return new Pod(options, disk, new Shim(shimLibrary, join(directory, "shim")));
  }

  get cable(): Cable {
    return this.options.cable;
  }

  start(command: string, config: object): Job {
    const { directory, program } = this.options;
    const namespaces = ["unshare", "--pid", "--fork", "--kill-child=SIGKILL", "--mount", "--mount-proc"];
    const leading = ["nsenter", `--net=/run/netns/${this.cable.netns}`, ...namespaces];
    const job = startJob(directory, command, config, {
      leading,
      program,
      env: { ...NO_CLOUD, ...this.shim.env },
    });
    this.jobs.push(job);
    return job;
  }

  /**
   * Signals the pod's first process, as the kubelet does. SIGKILL kills all of the pod's processes. Returns
   * false if nothing is running.
   */
  signal(name: NodeJS.Signals): boolean {
    const [first] = childrenOf(this.jobs.at(-1)?.child.pid ?? 0);
    return first !== undefined && send(first, name);
  }

  /** Kills the mysqld that the Job started. Returns false if there is none. */
  killMysqld(): boolean {
    const isMysqld = (pid: number): boolean => wordsOf(pid).some((word) => word.endsWith("/usr/sbin/mysqld"));
    const found = descendants(this.jobs.at(-1)?.child.pid ?? 0).find(isMysqld);
    return found !== undefined && send(found, "SIGKILL");
  }

  async close(): Promise<void> {
    this.signal("SIGKILL");
    await this.jobs.at(-1)?.ended;
    await disconnect(this.cable);
    await this.disk.close();
    this.shim.close();
  }
}
