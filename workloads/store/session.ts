import { isDeepStrictEqual } from "node:util";
import { readStoreCredentials, type StoreCredentials } from "./credentials";

/** The state that all requests to one store share. The kubelet updates a mounted Secret while a pod runs. */
export class StoreSession {
  /** Whether a request has succeeded, which shows that the store is configured correctly. */
  hasSucceeded = false;
  /** Whether the store has failed for the whole outage timeout, and no request has succeeded since. */
  hasOutageTimedOut = false;
  private previous: StoreCredentials | undefined;

  /**
   * @param credentials undefined if the pod's workload identity is used
   * @param folder the mounted Secret that they were read from
   */
  constructor(
    public credentials?: StoreCredentials,
    private readonly folder?: string,
  ) {}

  /** A request that is in flight may still use the previous credentials. */
  get secretsToRedact(): readonly string[] {
    return [...(this.credentials?.values ?? []), ...(this.previous?.values ?? [])];
  }

  /** Replaces `credentials` only if the Secret has changed. Reading can fail while the kubelet swaps its files. */
  async rereadCredentials(): Promise<void> {
    if (this.folder === undefined) return;
    const found = await readStoreCredentials(this.folder).catch(() => undefined);
    if (found && !isDeepStrictEqual(found.values, this.credentials?.values))
      [this.previous, this.credentials] = [this.credentials, found];
  }

  /** Builds a client at once, and returns a getter that builds it again after the credentials have changed. */
  trackClient<Client>(build: (credentials: StoreCredentials | undefined) => Client): () => Client {
    let [client, builtFrom] = [build(this.credentials), this.credentials];
    return () => {
      if (builtFrom !== this.credentials) [client, builtFrom] = [build(this.credentials), this.credentials];
      return client;
    };
  }
}
