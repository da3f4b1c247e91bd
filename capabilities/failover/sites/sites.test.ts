/** Tests the switchover between sites and the rejoining of a deposed site. */
import { beforeEach, describe, expect, test } from "vitest";
import type { WriterRoleResponse, WriterRoleRequest, SiteReplicationStatus } from "../../../api/wire/site";
import type { SitePrimaryClient } from "../../core/lookups/siteClients";
import { advanceSiteRejoin } from "./rejoinProtocol";
import { describeIncompleteSiteSwitchover, switchOverSites } from "./siteSwitchover";

const FOLLOWS: SiteReplicationStatus = { phase: "follows", epoch: 0, writer: "a", isCurrent: true, lagMs: 0 };
const WRITES: SiteReplicationStatus = { phase: "writes", epoch: 0 };

describe("a switchover between sites", () => {
  const requests: string[] = [];
  /** The number of missing transactions at each check. Later checks report 0. */
  let missing: number[] = [];
  let opens = true;
  let failingRequest: WriterRoleRequest["do"] | undefined;

  const leader = (name: string, status: () => SiteReplicationStatus): SitePrimaryClient => ({
    async order(request: WriterRoleRequest): Promise<WriterRoleResponse> {
      requests.push(`${name} ${request.do}`);
      if (request.do === failingRequest) throw new Error("it does not answer");
      return { status: status(), gtids: "", missing: name === "to" ? (missing.shift() ?? 0) : 0 };
    },
  });
  const isNamed = (): boolean => requests.includes("from give");
  const from = leader("from", () => WRITES);
  const to = leader("to", () => (isNamed() && opens ? WRITES : FOLLOWS));
  const run = () => switchOverSites(from, { leader: to, clusterId: "b" });

  beforeEach(() => {
    requests.length = 0;
    [missing, opens, failingRequest] = [[], true, undefined];
  });

  test("checks that the target has caught up before and after pausing writes", async () => {
    expect(await run()).toEqual({ kind: "done" });
    expect(requests).toEqual([
      "from await",
      "to await",
      "from await",
      "from close",
      "to await",
      "from give",
      "to await",
    ]);
  });

  test("does not pause writes while the target lags", async () => {
    missing = [9, 8, 7];
    expect(await run()).toEqual({ kind: "behind", missingTransactions: 7, isCatchingUp: true });
    missing = [7, 8, 9];
    expect(await run()).toEqual({ kind: "behind", missingTransactions: 9, isCatchingUp: false });
    expect(requests).not.toContain("from close");
  });

  test("does not blame the write load if the target applies nothing", async () => {
    missing = [4, 4, 4];
    const result = await run();
    expect(result).toEqual({ kind: "stuck", missingTransactions: 4 });
    expect(describeIncompleteSiteSwitchover(result, "west")).toMatch(
      /^west is 4 transactions behind, and is waiting for a lock/,
    );
    expect(requests).not.toContain("from close");
  });

  test("succeeds when the target catches up during the checks", async () => {
    missing = [900, 40];
    expect(await run()).toEqual({ kind: "done" });
  });

  test("asks the writer to reopen when closing it fails", async () => {
    failingRequest = "close";
    expect(await run()).toEqual({ kind: "aborted", reason: "it does not answer" });
    expect(requests.at(-1)).toBe("from reopen");
  });

  test("does not reopen the old writer once the target may have been appointed", async () => {
    failingRequest = "give";
    expect(await run()).toEqual({ kind: "unconfirmed", reason: "it does not answer" });
    expect(requests).not.toContain("from reopen");
    [failingRequest, opens, requests.length] = [undefined, false, 0];
    expect(await run()).toEqual({ kind: "unconfirmed", reason: "the target has not opened for writes yet" });
  });
});

describe("rejoining a deposed site", () => {
  const [UNDONE, ALL] = [
    "aaaaaaaa-0000-4000-8000-000000000001:5",
    "aaaaaaaa-0000-4000-8000-000000000001:1-9",
  ];
  const TAKEN: SiteReplicationStatus = { phase: "writes", epoch: 2, taken: { epoch: 2, former: "a" } };

  async function run(
    status: SiteReplicationStatus,
    { toNote = [UNDONE, ALL], unreadyMembers = [] as string[], missing = 0 } = {},
  ) {
    const requests: string[] = [];
    const leader: SitePrimaryClient = {
      async order(request) {
        requests.push(request.do === "note" ? request.gtids : request.do);
        return { status, gtids: "", missing: request.do === "note" ? missing : 0, toNote };
      },
    };
    const { waitsFor } = await advanceSiteRejoin(
      { leader, ids: ["a2", "a"], epoch: 2 },
      { leader, unreadyMembers },
    );
    return { requests, waitsFor };
  }

  test("marks the discarded transactions as executed before the transactions that rolled them back", async () => {
    expect(await run(TAKEN)).toEqual({ requests: ["await", "return", UNDONE, ALL], waitsFor: undefined });
    expect(await run(TAKEN, { missing: 7 })).toMatchObject({ requests: ["await", "return", UNDONE] });
  });

  test.each<[string, SiteReplicationStatus]>([
    ["is still a replica", { ...TAKEN, phase: "follows" }],
    ["has recorded no takeover", WRITES],
    ["took over in a different epoch", { ...TAKEN, taken: { epoch: 1, former: "a" } }],
    ["took over from a different cluster", { ...TAKEN, taken: { epoch: 2, former: "c" } }],
  ])("discards nothing if the other site %s", async (_, status) => {
    expect((await run(status)).requests).toEqual(["await"]);
  });

  test("marks no GTIDs while a member that may have the real transaction is unavailable", async () => {
    expect(await run(TAKEN, { unreadyMembers: ["shop-2"] })).toEqual({
      requests: ["await", "return"],
      waitsFor: "shop-2 in the promoted cluster to become ready or be removed",
    });
  });
});
