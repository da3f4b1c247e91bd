/** Records when a watch delivers each EndpointSlice change, which is also when kube-proxy learns of it. */
import { KubeConfig, Watch } from "@kubernetes/client-node";
import { paths } from "../../sandbox/config";
import { sleep } from "../../testkit/waits";

interface Slice {
  readonly endpoints?: readonly { readonly addresses?: readonly string[] }[] | null;
}

export interface Sighting {
  /** Time in epoch milliseconds. */
  readonly at: number;
  readonly addresses: readonly string[];
}

/** Watches one EndpointSlice until closed, and reconnects if the watch breaks. */
export class SliceWatch {
  private readonly seen: Sighting[] = [];
  private abort: AbortController | undefined;
  private closed = false;

  constructor(
    private readonly namespace: string,
    private readonly name: string,
  ) {
    void this.follow();
  }

  /** Returns the first observation at or after `since` that includes the address. */
  firstOf(address: string, since: number): Sighting | undefined {
    return this.seen.find(({ at, addresses }) => at >= since && addresses.includes(address));
  }

  /** The time of the last change in epoch milliseconds, or 0 before the first observation. */
  get changedAt(): number {
    return this.seen.at(-1)?.at ?? 0;
  }

  /** The most recently observed addresses. */
  get addresses(): readonly string[] {
    return this.seen.at(-1)?.addresses ?? [];
  }

  close(): void {
    this.closed = true;
    this.abort?.abort();
  }

  private async follow(): Promise<void> {
    const config = new KubeConfig();
    config.loadFromFile(paths().kubeconfig);
    while (!this.closed) {
      await this.once(new Watch(config)).catch(() => undefined);
      await sleep(200);
    }
  }

  private async once(watch: Watch): Promise<void> {
    const path = `/apis/discovery.k8s.io/v1/namespaces/${this.namespace}/endpointslices`;
    const query = { fieldSelector: `metadata.name=${this.name}` };
    await new Promise<void>((done, fail) => {
      const onEvent = (_type: string, object: unknown): void => this.note(object as Slice);
      watch.watch(path, query, onEvent, () => done()).then((abort) => (this.abort = abort), fail);
    });
  }

  private note({ endpoints }: Slice): void {
    this.seen.push({
      at: Date.now(),
      addresses: (endpoints ?? []).flatMap(({ addresses }) => addresses ?? []),
    });
    if (this.seen.length > 1000) this.seen.splice(0, 500);
  }
}
