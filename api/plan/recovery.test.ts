import { expect, test } from "vitest";
import { buildSampleMemberStatus } from "../../test/kit/controller/fakes";
import type { MemberStatus } from "../wire/memberStatus";
import { buildElectorate, decideRecovery } from "./recovery";

const UUID = "00000000-0000-4000-8000-000000000001";
const configuration = {
  term: 1,
  version: 1,
  voters: ["shop-0.1", "shop-1.1", "shop-2.1"],
  witnesses: [],
  k: 1,
};
const AHEAD = { received: `${UUID}:1-9` };
const STOPPED = { applierError: "error 3819", executed: `${UUID}:1-3` };
const STARTING = { mysqld: "starting", received: undefined } as const;

/** The first member is the survivor, and members without a report are lost. */
function decide(reports: readonly Partial<MemberStatus>[], groupSize?: number) {
  const all = reports.map((report, index) =>
    buildSampleMemberStatus(`shop-${index}`, {
      configuration,
      ready: false,
      received: `${UUID}:1-7`,
      ...report,
    }),
  );
  return decideRecovery({ ...buildElectorate(all[0], all, groupSize), survivor: all[0], receivedTerm: 1 });
}

test.each<[string, Partial<MemberStatus>[]]>([
  ["an intact member is ahead", [{}, AHEAD]],
  [
    "the last leader has the vote of a member that lost power",
    [{ lastTerms: { won: 1, received: 0, barrier: 1 } }, { mysqld: "down", abstains: true }],
  ],
  ["a voter is restarting", [{}, STARTING]],
  ["the former primary is restarting beside a stopped applier", [{}, { ...STOPPED, ...AHEAD }, STARTING]],
  ["a stopped applier is not ahead", [{}, STOPPED]],
  ["a member is ahead only by errant transactions", [{}, { ...AHEAD, errant: `${UUID}:8-9` }]],
])("recovery is refused in favour of an election if %s", (_, reports) => {
  expect(decide(reports)).toMatchObject({ code: "HasQuorum" });
});

test.each<[string, Partial<MemberStatus>[], string]>([
  ["only a stopped applier has the last commits", [{}, { ...STOPPED, ...AHEAD }], `${UUID}:8-9 of shop-1`],
  ["the primary was lost during a clone", [{}, { abstains: true }], "exist only on shop-2"],
  ["all voters abstain", [{ abstains: true }, { abstains: true }, { abstains: true }], "before its clone"],
  ["a voter cannot start", [{}, { ...STARTING, cause: "error" }], "shop-1, which cannot start mysqld"],
])("recovery names the loss although a majority responds if %s", (_, reports, loss) => {
  expect(decide(reports)).toMatchObject({ mayBeLost: expect.stringContaining(loss) });
  expect(decide(reports)).not.toHaveProperty("lossless");
});

test("recovery needs no consent if the survivor has everything that any voter has", () => {
  expect(decide([{}, { abstains: true }, { abstains: true }])).toMatchObject({ lossless: true });
});

test("only a group recovers from a stopped applier, and names what that member has not applied", () => {
  expect(decide([STOPPED])).toMatchObject({ code: "NotPossible" });
  expect(decide([STOPPED], 3)).toMatchObject({ mayBeLost: expect.stringContaining(`${UUID}:4-7 of shop-0`) });
});

test("a corrupt member may survive only if it has commits that the intact one lacks", () => {
  const corrupt = { corruption: { since: "", tables: [] } };
  expect(decide([corrupt, {}], 3)).toMatchObject({ code: "NotPossible" });
  expect(decide([{ ...corrupt, ...AHEAD }, {}], 3)).toMatchObject({ corrupt: true });
  expect(decide([{}, { ...corrupt, ...AHEAD }], 3)).toMatchObject({
    mayBeLost: expect.stringContaining("A failover to shop-1 would keep them"),
  });
});
