/**
 * A dual-stack Service needs one EndpointSlice per IP family. The first uses the pods' main addresses
 * (status.podIP), and the second routes to the same pods by the same rules.
 */
import type { PublishedEndpoint } from "../../../api/wire/publish";
import type { PublishedServiceName } from "./conditionalWrite";

const SECOND_FAMILY_SUFFIX = ".second";

/** Returns the key of a Service's second slice. It cannot collide, because Service names contain no dots. */
export const toSecondFamilySliceKey = (service: PublishedServiceName): PublishedServiceName =>
  `${service}${SECOND_FAMILY_SUFFIX}`;

/** The Service that a slice is for, and whether it is the second one. */
export function parseSliceKey(service: PublishedServiceName): {
  readonly of: PublishedServiceName;
  readonly isSecond: boolean;
} {
  const isSecond = service.endsWith(SECOND_FAMILY_SUFFIX);
  return { of: isSecond ? service.slice(0, -SECOND_FAMILY_SUFFIX.length) : service, isSecond };
}

/** The delay before retrying a pod whose addresses could not be read. */
const RETRY_MS = 1_000;

interface KnownAddress {
  readonly ip: string;
  /** Undefined if the pod has no second address or it could not be read. */
  readonly second?: string;
  /** True until the first response arrives. */
  readonly isAsked?: true;
  /**
   * Expiry in monotonic milliseconds. It is Infinity after a successful read, since pod addresses never
   * change.
   */
  readonly until: number;
}

/** Caches each pod's address in the second IP family, as read from the API server. */
export class DualStackAddressCache {
  private readonly known = new Map<string, KnownAddress>();

  constructor(
    /** Returns undefined if the pod has no second address. @throws if that is not known yet. */
    private readonly read: (endpoint: PublishedEndpoint) => Promise<string | undefined>,
    private readonly now: () => number,
  ) {}

  /**
   * Maps endpoints to their second addresses, omitting those without one. Returns undefined while a first
   * lookup is pending, so that a slice is not emptied merely because its pods are not known yet.
   */
  translateEndpoints(endpoints: readonly PublishedEndpoint[]): PublishedEndpoint[] | undefined {
    const all = endpoints.map((endpoint) => ({ endpoint, known: this.lookUp(endpoint) }));
    if (all.some(({ known }) => known.isAsked)) return undefined;
    return all.flatMap(({ endpoint, known: { second } }) =>
      second === undefined ? [] : [{ ...endpoint, ip: second }],
    );
  }

  private lookUp(endpoint: PublishedEndpoint): KnownAddress {
    const { pod, ip } = endpoint;
    const found = this.known.get(pod);
    if (found?.ip === ip && found.until > this.now()) return found;
    const pending: KnownAddress = { ip, until: Infinity, ...(found?.ip !== ip && { isAsked: true }) };
    this.known.set(pod, pending);
    void this.read(endpoint).then(
      (second) => this.known.set(pod, { ip, second, until: Infinity }),
      () => this.known.set(pod, { ip, until: this.now() + RETRY_MS }),
    );
    return pending;
  }
}
