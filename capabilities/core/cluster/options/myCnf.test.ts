import { expect, test } from "vitest";
import { computeEffectiveOptions, renderMyCnf } from "./myCnf";

test.each(["innodb_numa_interleave", "innodb-numa-interleave", "loose_innodb_numa_interleave"])(
  "writes %s so that a mysqld without NUMA support starts",
  (name) => {
    const lines = renderMyCnf(computeEffectiveOptions({ [name]: "ON" }, 2 ** 30)).split("\n");
    expect(lines.filter((line) => line.includes("numa"))).toEqual(["loose_innodb_numa_interleave = ON"]);
  },
);
