import { describe, expect, test } from "vitest";
import {
  renderGroupReplicationMyCnf,
  formatBaselineHostname,
  buildBaselineInitSql,
  renderBaselineStartScript,
  type BaselineClusterRef,
} from "./config";
import { buildBaselineManifests, buildBaselineEndpointSlice } from "./manifests";
import {
  findGroupHealthProblem,
  isInGroupMajority,
  canRejoinGroup,
  choosePrimaryToPublish,
  type ReportedGroupView,
} from "./views";

const ref: BaselineClusterRef = { namespace: "bench-group", name: "gr", members: 3 };
const NAMES = ["gr-0", "gr-1", "gr-2"];

/** Builds a group view with the given primary. Members are ONLINE unless `states` overrides that. */
function report(
  reporter: string,
  primary: string,
  { states = {}, writable = reporter === primary }: ViewOverrides = {},
): ReportedGroupView {
  const seen: Readonly<Record<string, string>> = states;
  const members = NAMES.filter((name) => seen[name] !== "gone").map((name) => ({
    id: `id-${name}`,
    name,
    state: seen[name] ?? "ONLINE",
    role: name === primary ? "PRIMARY" : "SECONDARY",
  }));
  return { reporter, members, writable };
}
interface ViewOverrides {
  readonly states?: Readonly<Record<string, string>>;
  readonly writable?: boolean;
}

describe("choosing the primary for the baseline's Service", () => {
  const published = "gr-0";
  const cases: { name: string; report: ReportedGroupView; published?: string; expected?: string }[] = [
    {
      name: "immediately accepts a writable primary's own report",
      report: report("gr-1", "gr-1"),
      expected: "gr-1",
    },
    {
      name: "ignores a primary that is still read-only",
      report: report("gr-1", "gr-1", { writable: false }),
    },
    {
      name: "accepts a secondary's report once the former primary has left",
      report: report("gr-2", "gr-1", { states: { "gr-0": "gone" } }),
      expected: "gr-1",
    },
    {
      name: "ignores a secondary's report while it lists the former primary as ONLINE",
      report: report("gr-2", "gr-1"),
    },
    { name: "changes nothing when the primary is already published", report: report("gr-0", "gr-0") },
    {
      name: "ignores a former primary in a minority partition",
      report: report("gr-2", "gr-2", { states: { "gr-0": "UNREACHABLE", "gr-1": "UNREACHABLE" } }),
    },
    {
      name: "accepts any report from the majority when no primary is published",
      report: report("gr-2", "gr-1"),
      published: "",
      expected: "gr-1",
    },
  ];
  test.each(cases)("$name", ({ report: one, published: now = published, expected }) => {
    expect(choosePrimaryToPublish(one, { publishedPrimary: now === "" ? undefined : now, size: 3 })).toBe(
      expected,
    );
  });
});

test("a member that is not ONLINE does not count as part of the majority", () => {
  expect(isInGroupMajority(report("gr-0", "gr-1", { states: { "gr-0": "RECOVERING" } }), 3)).toBe(false);
  expect(isInGroupMajority(report("gr-2", "gr-1", { states: { "gr-0": "gone" } }), 3)).toBe(true);
});

test("a member may rejoin once the group no longer lists its previous process", () => {
  const out: ReportedGroupView = { reporter: "gr-0", members: [], writable: false };
  const still = [out, report("gr-1", "gr-1", { states: { "gr-0": "UNREACHABLE" } }), report("gr-2", "gr-1")];
  expect(canRejoinGroup(still, "gr-0")).toBe(false);
  const gone = NAMES.slice(1).map((name) => report(name, "gr-1", { states: { "gr-0": "gone" } }));
  expect(canRejoinGroup([out, ...gone], "gr-0")).toBe(true);
  expect(canRejoinGroup([out, undefined, undefined], "gr-0")).toBe(false);
});

test("a group is healthy when every member sees all members ONLINE and the same writable primary", () => {
  const all = NAMES.map((name) => report(name, "gr-1"));
  expect(findGroupHealthProblem(all, 3)).toBeUndefined();
  expect(findGroupHealthProblem([...all.slice(0, 2), undefined], 3)).toBe("2 of 3 members respond");
  expect(findGroupHealthProblem([...all.slice(0, 2), report("gr-2", "gr-0")], 3)).toBe(
    "the members disagree on the primary",
  );
  expect(findGroupHealthProblem([all[0], report("gr-1", "gr-1", { writable: false }), all[2]], 3)).toContain(
    "does not accept writes",
  );
});

test("a baseline member starts read-only with the group name, seeds and local address configured", () => {
  const config = renderGroupReplicationMyCnf(ref, "u-u-i-d");
  expect(config).toContain("super_read_only=ON");
  expect(config).toContain("loose_group_replication_group_name=u-u-i-d");
  expect(config).toContain(`${formatBaselineHostname(ref, "gr-2")}:3306`);
  expect(renderBaselineStartScript(ref, { group: true })).toContain(
    "--loose-group-replication-local-address=$HOSTNAME.gr.bench-group",
  );
  expect(renderBaselineStartScript(ref, { group: false })).not.toContain("group-replication");
});

test("the baseline's password appears only in a Secret", () => {
  const content = {
    config: "",
    script: renderBaselineStartScript(ref, { group: true }),
    secret: { "init.sql": buildBaselineInitSql("pw-1") },
  };
  const withIt = buildBaselineManifests(ref, content).filter((object) =>
    JSON.stringify(object).includes("pw-1"),
  );
  expect(withIt.map(({ kind }) => kind)).toEqual(["Secret"]);
});

test("the baseline's primary Service has no selector, and its EndpointSlice has one address", () => {
  const objects = buildBaselineManifests(ref, { config: "", script: "", secret: {} });
  const service = objects.find(({ metadata }) => metadata.name === "gr-primary");
  expect(service).not.toHaveProperty("spec.selector");
  expect(buildBaselineEndpointSlice(ref, "10.0.0.1")).toMatchObject({
    metadata: { labels: { "kubernetes.io/service-name": "gr-primary" } },
    endpoints: [{ addresses: ["10.0.0.1"] }],
  });
});
