/**
 * `make bench-controller`: measures the resource usage and latency of one controller with SIZES=10,100,1000
 * three-instance clusters, using a real API server and fake pods (testkit/apiserver/fakeKubelet.ts). Each
 * size has MINUTES=1 of idle time and CHANGES=100 changes, and SEED selects the clusters to change. Writes
 * out/controller.json and docs/figures/controller.json.
 */
import { publishResult, writeResult, type Row } from "../../testkit/command/result";
import { setting } from "../../testkit/command/setting";
import { fail, note, step } from "../../testkit/command/terminal";
import { admission, change, create, restart, steady, together, type Size } from "./phases";
import { growth } from "./growth";
import { TestInstallation } from "../../testkit/apiserver/installation";

const ADMISSION_MS = 8_000;

async function main(): Promise<void> {
  const sizes = (process.env["SIZES"] || "10,100,1000").split(",").map(Number);
  const seed = setting("SEED", 5);
  const rows: Row[] = [];
  for (const size of sizes) {
    const order = { size, quietMs: setting("MINUTES", 1) * 60_000, changes: setting("CHANGES", 100) };
    rows.push(...(await measure(order, seed)));
  }
  rows.push(...growth(rows, sizes));
  const path = writeResult({
    name: "controller",
    seed,
    rows,
    lost: 0,
    divergent: 0,
    falseFailovers: 0,
    faults: 0,
  });
  publishResult("controller");
  note(`${path}, docs/figures/controller.json`);
}

async function measure(order: Size, seed: number): Promise<Row[]> {
  const { size } = order;
  const installation = await step(`${size}: starting the API server, controller, webhooks and nodes`, () =>
    TestInstallation.start(size),
  );
  const rows: Row[] = [];
  const phase = async (name: string, work: () => Promise<Row[]>): Promise<void> => {
    const found = await step(`${size}: ${name}`, work);
    for (const { row, unit, n, p50, p99 } of found)
      note(`${row.padEnd(52)} ${n > 1 ? `p50 ${p50}, p99 ${p99}, n ${n}` : p50} ${unit}`);
    rows.push(...found);
  };
  try {
    await phase("cluster creation", () => create(installation, order));
    await phase("idle", () => steady(installation, order));
    await phase("changes", () => change(installation, order, seed));
    await phase("concurrent changes", () => together(installation, order));
    await phase("admission, 1 client", () => admission(installation, order, 1, ADMISSION_MS));
    await phase("admission, 8 clients", () => admission(installation, order, 8, ADMISSION_MS));
    await phase("restart", () => restart(installation, order));
  } finally {
    await installation.stop();
  }
  return rows;
}

main().catch((cause: unknown) => {
  fail(cause, []);
  process.exitCode = 1;
});
