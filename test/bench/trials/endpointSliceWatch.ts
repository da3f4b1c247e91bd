/** Records when a watch delivers each EndpointSlice change, which is also when kube-proxy learns of it. */
import { KubeConfig, Watch } from "@kubernetes/client-node";
import { getSandboxPaths } from "../../../sandbox/config";
import { sleep } from "../../kit/waits";

interface Slice {
  readonly endpoints?: readonly { readonly addresses?: readonly string[] }[] | null;
}

export interface EndpointSliceObservation {
  /** Time in epoch milliseconds. */
  readonly observedAt: number;
  readonly addresses: readonly string[];
}

/** Watches one EndpointSlice until closed, and reconnects if the watch breaks. */
export class EndpointSliceWatch {
  private readonly observations: EndpointSliceObservation[] = [];
  private abort: AbortController | undefined;
  private isClosed = false;

  constructor(
    private readonly namespace: string,
    private readonly name: string,
  ) {
    void this.watchUntilClosed();
  }

  /** Returns the first observation at or after `since` that includes the address. */
  findFirstWithAddress(address: string, since: number): EndpointSliceObservation | undefined {
    return this.observations.find(
      ({ observedAt, addresses }) => observedAt >= since && addresses.includes(address),
    );
  }

  /** The time of the last change in epoch milliseconds, or 0 before the first observation. */
  get changedAt(): number {
    return this.observations.at(-1)?.observedAt ?? 0;
  }

  /** The most recently observed addresses. */
  get addresses(): readonly string[] {
    return this.observations.at(-1)?.addresses ?? [];
  }

  close(): void {
    this.isClosed = true;
    this.abort?.abort();
  }

  private async watchUntilClosed(): Promise<void> {
    const config = new KubeConfig();
    config.loadFromFile(getSandboxPaths().kubeconfig);
    while (!this.isClosed) {
      await this.watchOnce(new Watch(config)).catch(() => undefined);
      await sleep(200);
    }
  }

  private async watchOnce(watch: Watch): Promise<void> {
    const path = `/apis/discovery.k8s.io/v1/namespaces/${this.namespace}/endpointslices`;
    const query = { fieldSelector: `metadata.name=${this.name}` };
    await new Promise<void>((done, fail) => {
      const onEvent = (_type: string, object: unknown): void => this.recordObservation(object as Slice);
      watch.watch(path, query, onEvent, () => done()).then((abort) => (this.abort = abort), fail);
    });
  }

  private recordObservation({ endpoints }: Slice): void {
    this.observations.push({
      observedAt: Date.now(),
      addresses: (endpoints ?? []).flatMap(({ addresses }) => addresses ?? []),
    });
    if (this.observations.length > 1000) this.observations.splice(0, 500);
  }
}
