/** Builds observed instances for tests of restart and agent update decisions. */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { MemberKind } from "../../../api/kinds/members";
import type { ObservedInstance } from "../../../capabilities/core/cluster/instance";
import { buildSampleMemberStatus } from "./fakes";

export const buildVoterConfiguration = (...names: string[]): MemberStatus["configuration"] => ({
  term: 1,
  version: 1,
  voters: names.map((name) => `${name}.1`),
  witnesses: [],
  k: 1,
});
export const SAMPLE_VOTER_CONFIGURATION = buildVoterConfiguration(
  "shop-0",
  "shop-1",
  "shop-2",
  "shop-witness",
);

export interface ObservedInstanceOverrides {
  readonly kind?: MemberKind;
  readonly revision?: string;
  readonly status?: Partial<MemberStatus> | "silent";
  readonly pod?: Partial<NonNullable<ObservedInstance["pod"]>> | "none";
  readonly settled?: boolean;
}

/** The instance's desired state is revision "new" with one static MySQL option. */
export function buildObservedInstance(
  name: string,
  overrides: ObservedInstanceOverrides = {},
): ObservedInstance {
  const {
    kind = "voter",
    revision = "new",
    status = {},
    pod = {},
    settled: isRevisionObserved = true,
  } = overrides;
  const running = { uid: name, ip: "10.0.0.1", phase: "Running", terminating: false, revision };
  const options = { innodb_page_cleaners: "4" };
  return {
    name,
    kind,
    group: "",
    isInSpec: true,
    target: { revision: "new", isRevisionObserved, options, image: "mysql:9.7" },
    ...(pod !== "none" && { pod: { ...running, startupOptions: options, ...pod } }),
    ...(status !== "silent" && { member: buildSampleMemberStatus(name, status) }),
  };
}

export const OUTDATED_REVISION = { revision: "old" };
export const FAILED_STARTUP_STATUS: Partial<MemberStatus> = {
  ready: false,
  mysqld: "down",
  phase: "starts mysqld",
  cause: "mysqld ended while starting: unknown variable",
};
export const PRIMARY_MEMBER_STATUS = { role: "primary" as const, configuration: SAMPLE_VOTER_CONFIGURATION };
