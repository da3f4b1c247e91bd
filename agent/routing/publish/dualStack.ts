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

export function parseSliceKey(service: PublishedServiceName): {
  readonly serviceName: PublishedServiceName;
  readonly isSecondFamily: boolean;
} {
  const isSecondFamily = service.endsWith(SECOND_FAMILY_SUFFIX);
  const serviceName = isSecondFamily ? service.slice(0, -SECOND_FAMILY_SUFFIX.length) : service;
  return { serviceName, isSecondFamily };
}

const RETRY_MS = 1_000;

interface KnownAddress {
  readonly ip: string;
  /** Undefined if the pod has no second address or it could not be read. */
  readonly secondFamilyIp?: string;
  /** True until the first response arrives. */
  readonly isPending?: true;
  /**
   * Expiry in monotonic milliseconds. It is Infinity after a successful read, since pod addresses never
   * change.
   */
  readonly expiresAt: number;
}

/** Caches each pod's address in the second IP family, as read from the API server. */
export class DualStackAddressCache {
  private readonly addressesByPod = new Map<string, KnownAddress>();

  constructor(
    /** Returns undefined if the pod has no second address. @throws if that is not known yet. */
    private readonly readSecondAddress: (endpoint: PublishedEndpoint) => Promise<string | undefined>,
    private readonly now: () => number,
  ) {}

  /**
   * Maps endpoints to their second addresses, omitting those without one. Returns undefined while a first
   * lookup is pending, so that a slice is not emptied merely because its pods are not known yet.
   */
  translateEndpoints(endpoints: readonly PublishedEndpoint[]): PublishedEndpoint[] | undefined {
    const all = endpoints.map((endpoint) => ({ endpoint, known: this.lookUp(endpoint) }));
    if (all.some(({ known }) => known.isPending)) return undefined;
    return all.flatMap(({ endpoint, known: { secondFamilyIp } }) =>
      secondFamilyIp === undefined ? [] : [{ ...endpoint, ip: secondFamilyIp }],
    );
  }

  private lookUp(endpoint: PublishedEndpoint): KnownAddress {
    const { pod, ip } = endpoint;
    const found = this.addressesByPod.get(pod);
    if (found?.ip === ip && found.expiresAt > this.now()) return found;
    const pending: KnownAddress = { ip, expiresAt: Infinity, ...(found?.ip !== ip && { isPending: true }) };
    this.addressesByPod.set(pod, pending);
    void this.readSecondAddress(endpoint).then(
      (secondFamilyIp) => this.addressesByPod.set(pod, { ip, secondFamilyIp, expiresAt: Infinity }),
      () => this.addressesByPod.set(pod, { ip, expiresAt: this.now() + RETRY_MS }),
    );
    return pending;
  }
}
