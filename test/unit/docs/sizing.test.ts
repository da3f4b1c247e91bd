/** docs/sizing.md must match the actual defaults. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { applyClusterDefaults } from "../../../api/kinds/mysqlcluster";
import { parseQuantity } from "../../../api/kinds/quantity";
import { computeDefaultOptions } from "../../../api/plan/effectiveOptions";

const MIB = 1024 ** 2;
const page = readFileSync(join(__dirname, "../../../docs/sizing.md"), "utf8");
const rows = page.split("\n").map((line) => line.split("|").map((cell) => cell.trim()));

/** Formats a size as in my.cnf, such as 512M or 8G. */
const sized = (bytes: string | undefined): string => {
  const mib = Number(bytes) / MIB;
  return mib % 1024 === 0 ? `${mib / 1024}G` : `${mib}M`;
};

test("the sizing page lists the options derived from an instance's memory", () => {
  const documented = rows.filter(([, memory = ""]) => /^\d+Gi$/.test(memory));
  expect(documented).toHaveLength(4);
  for (const [, memory = "", ...figures] of documented) {
    const options = computeDefaultOptions(parseQuantity(memory));
    const { innodb_buffer_pool_size: pool, max_connections, innodb_redo_log_capacity: redo } = options;
    expect(figures.slice(0, 3)).toEqual([sized(pool), max_connections, sized(redo)]);
  }
});

test("the sizing page lists the default resource requests", () => {
  const { instances, resources, storage } = applyClusterDefaults({});
  const { cpu, memory } = resources.requests;
  const row = rows.find(([, pod]) => pod === "instance") ?? [];
  expect(row.slice(2, 6)).toEqual([String(instances), cpu, memory, storage.size]);
});
