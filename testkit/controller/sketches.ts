/** Builds observed instances for tests of restart and agent update decisions. */
import type { MemberStatus } from "../../api/wire/memberStatus";
import type { MemberKind } from "../../api/kinds/members";
import type { ObservedInstance } from "../../capabilities/cluster/instance";
import { member } from "./fakes";

export const voters = (...names: string[]): MemberStatus["configuration"] => ({
  term: 1,
  version: 1,
  voters: names.map((name) => `${name}.1`),
  witnesses: [],
  k: 1,
});
export const configuration = voters("shop-0", "shop-1", "shop-2", "shop-witness");

export interface Sketch {
  readonly kind?: MemberKind;
  readonly revision?: string;
  readonly status?: Partial<MemberStatus> | "silent";
  readonly pod?: Partial<NonNullable<ObservedInstance["pod"]>> | "none";
  readonly settled?: boolean;
}

/** The instance's desired state is revision "new" with one static MySQL option. */
export function instance(name: string, sketch: Sketch = {}): ObservedInstance {
  const { kind = "voter", revision = "new", status = {}, pod = {}, settled = true } = sketch;
  const running = { uid: name, ip: "10.0.0.1", phase: "Running", terminating: false, revision };
  const options = { innodb_page_cleaners: "4" };
  return {
    name,
    kind,
    group: "",
    wanted: true,
    target: { revision: "new", settled, options, image: "mysql:9.7" },
    ...(pod !== "none" && { pod: { ...running, startedWith: options, ...pod } }),
    ...(status !== "silent" && { member: member(name, status) }),
  };
}

export const old = { revision: "old" };
export const BROKEN: Partial<MemberStatus> = {
  ready: false,
  mysqld: "down",
  phase: "starts mysqld",
  cause: "mysqld ended while starting: unknown variable",
};
export const primary = { role: "primary" as const, configuration };
