import fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Place, Route } from "../api/wire/route";
import { hear, nothingOf, wantedOf, type Known } from "./known";

const place = (instance: string): Place => ({ instance, ip: `10.0.0.${instance.at(-1)}` });
const said = (instance: string, term: number, more: Partial<Route> = {}): Route => ({
  tag: "",
  clusterId: "a",
  formerClusterIds: [],
  leads: false,
  serves: true,
  others: [],
  ...place(instance),
  term,
  ...more,
});
const leads = (instance: string, term: number, readers?: readonly Place[]): Route =>
  said(instance, term, { leads: true, serves: false, ...(readers && { readers }) });
const after = (...routes: readonly Route[]): Known => routes.reduce(hear, nothingOf("a"));
const writers = (...routes: readonly Route[]): string[] =>
  wantedOf(after(...routes)).write.map(({ instance }) => instance);
const readers = (...routes: readonly Route[]): string[] =>
  wantedOf(after(...routes)).read.map(({ instance }) => instance);

describe("write routing", () => {
  test.each<[string, readonly Route[], readonly string[]]>([
    ["has no backend before a primary is elected", [said("s-0", 0), said("s-1", 3)], []],
    ["selects the primary", [leads("s-0", 3), said("s-1", 3)], ["s-0"]],
    [
      "selects the primary of the higher term regardless of report order",
      [leads("s-1", 4), leads("s-0", 3)],
      ["s-1"],
    ],
    ["has no backend once the primary stops accepting writes", [leads("s-0", 3), said("s-0", 3)], []],
    ["ignores a replica with a higher term", [leads("s-0", 3), said("s-1", 9)], ["s-0"]],
    ["selects a primary that was re-elected", [leads("s-0", 3), said("s-0", 3), leads("s-0", 4)], ["s-0"]],
    ["ignores a late report from the former primary", [leads("s-1", 4), said("s-0", 3)], ["s-1"]],
    [
      "ignores the primary of another cluster",
      [leads("s-0", 3), { ...leads("x-0", 99), clusterId: "x" }],
      ["s-0"],
    ],
  ])("%s", (_, routes, expected) => expect(writers(...routes)).toEqual(expected));

  test("follows the new cluster ID after a quorum recovery, regardless of its term", () => {
    const recovered = { clusterId: "b", formerClusterIds: ["a"] };
    const routes = [leads("s-0", 8), { ...leads("s-2", 2), ...recovered }, leads("s-0", 9)];
    expect(writers(...routes)).toEqual(["s-2"]);
  });
});

describe("read routing", () => {
  const both = [place("s-1"), place("s-2")];

  test.each<[string, readonly Route[], readonly string[]]>([
    ["selects the members that the primary lists", [leads("s-0", 3, both)], ["s-1", "s-2"]],
    [
      "excludes a member that stops serving before the primary notices",
      [leads("s-0", 3, both), said("s-1", 3, { serves: false })],
      ["s-2"],
    ],
    [
      "keeps the previous readers until the new primary lists its own",
      [leads("s-0", 3, both), leads("s-1", 4)],
      ["s-1", "s-2"],
    ],
    ["selects the primary if it lists itself", [leads("s-0", 3, [place("s-0")])], ["s-0"]],
  ])("%s", (_, routes, expected) => expect(readers(...routes)).toEqual(expected));
});

test("never routes writes back to a lower term, in any order of reports", () => {
  const route = fc
    .record({ of: fc.nat(4), term: fc.nat(9), leads: fc.boolean() })
    // At most one leader is elected in each term.
    .map((one) => said(`s-${one.of}`, one.term, { leads: one.leads && one.term % 5 === one.of }));
  fc.assert(
    fc.property(fc.array(route, { maxLength: 40 }), (routes) => {
      let known = nothingOf("a");
      let highest = 0;
      for (const one of routes) {
        known = hear(known, one);
        if (one.leads) highest = Math.max(highest, one.term);
        const [writer] = wantedOf(known).write;
        expect(known.term).toBe(highest);
        if (writer) expect(writer.instance).toBe(`s-${highest % 5}`);
      }
    }),
  );
});
