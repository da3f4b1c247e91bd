import { expect, test } from "vitest";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import {
  buildObservedInstance,
  OUTDATED_REVISION,
  PRIMARY_MEMBER_STATUS,
} from "../../../test/kit/controller/observedInstances";
import { buildClusterMembers } from "../../core/cluster/members/members";
import { decideRolloutStep } from "./decide";

const GROUP = { writers: ["shop-0"], certifying: 0, conflicts: 0 };

test.each([
  { topology: "group", primary: "8.4.2", others: "9.7.4", step: "restart" },
  { topology: "group", primary: "9.7.4-2", others: "9.7.10", step: "restart" },
  { topology: "group", primary: "9.7.4-2", others: "9.7.4", step: "switchover" },
  { topology: "group", primary: "9.7.5", others: "9.7.4", step: "switchover" },
  { topology: "raft", primary: "8.4.2", others: "9.7.4", step: "switchover" },
])(
  "$topology with the primary on $primary and the others on $others: $step",
  ({ topology, primary, others, step }) => {
    const status = {
      ...PRIMARY_MEMBER_STATUS,
      mysqlVersion: primary,
      group: topology === "group" ? GROUP : undefined,
    };
    const members = buildClusterMembers(buildSampleCluster(), [
      buildObservedInstance("shop-0", { ...OUTDATED_REVISION, status }),
      ...["shop-1", "shop-2"].map((name) =>
        buildObservedInstance(name, { status: { mysqlVersion: others } }),
      ),
    ]);
    expect(decideRolloutStep({ members, strategy: "rolling" }).do).toBe(step);
  },
);
