import { expect, test } from "vitest";
import { formatAdmissionWarnings } from "../../api/kinds/problem";
import { buildShopCluster } from "../../test/samples/webhookCluster";
import { reviewClusterChange } from "./validate";

const ADVICE = [
  "advice: only port 3308 splits reads from writes. Its address is in the split-* keys of Secret shop-app.",
  "advice: ports 3306 (primary) and 3307 (replicas) are served by HAProxy and bypass MySQL Router.",
];
const router = buildShopCluster({ proxy: { type: "router" } });

test.each([
  ["a new cluster", undefined, true],
  ["a cluster that had no proxy", buildShopCluster(), true],
  ["a cluster that had HAProxy", buildShopCluster({ proxy: { type: "haproxy" } }), true],
  ["a cluster that already had Router", router, false],
])("explains Router's ports once: %s", (_, previous, isExplained) => {
  const warnings = formatAdmissionWarnings(reviewClusterChange(router, previous));
  expect(warnings.filter((line) => ADVICE.includes(line))).toEqual(isExplained ? ADVICE : []);
});
