/**
 * The last known address of each member, from its own messages or from the leader. The key is the member ID
 * rather than the instance, because an instance with a new volume is a new member and may have a different
 * address while the previous member is still running.
 */
import type { MemberId } from "../topology/member";

export class MemberAddresses {
  private readonly addresses = new Map<MemberId, string>();
  private readonly lastMemberByAddress = new Map<string, MemberId>();

  learn(member: MemberId, address: string): void {
    this.addresses.set(member, address);
    this.lastMemberByAddress.set(address, member);
  }

  getAddress(member: MemberId): string | undefined {
    return this.addresses.get(member);
  }

  /** Checks whether another member has since used the address. Only one pod has an address at a time. */
  isAddressReused(member: MemberId, address: string): boolean {
    const lastUser = this.lastMemberByAddress.get(address);
    return lastUser !== undefined && lastUser !== member;
  }
}
