/** Names what an end-to-end run owns. Runs with different values of E2E_RUN can share one sandbox. */
import { join } from "node:path";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";

const SUFFIX = process.env["E2E_RUN"] ? `-${process.env["E2E_RUN"]}` : "";

export const E2E_NAMESPACE = `porpoise-e2e${SUFFIX}`;

/** Each failed test leaves a folder here (test/e2e/support/diagnostics.ts). The next run deletes them. */
export const FAILURE_DIAGNOSTICS_DIR = join(CHECKOUT_ROOT, "out", `e2e-failure${SUFFIX}`);
