import { expect, test } from "vitest";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { isImageUpgradePending } from "../../core/cluster/instance";
import { observeMemberPod } from "./observe";

const REWRITTEN = "127.0.0.1:31999/library/mysql:8.4-zarf-1";

test.each([
  { pod: "with a rewritten image", image: REWRITTEN, annotation: ANNOTATION.requestedImage },
  { pod: "without the annotation", image: "mysql:8.4", annotation: "unrelated" },
])("only a change of the requested image is an upgrade for a pod $pod", ({ image, annotation }) => {
  const annotations = { [ANNOTATION.revision]: "old", [annotation]: "mysql:8.4" };
  const stored = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "shop-0-0", labels: { [LABEL.member]: "shop-0" }, annotations },
    spec: { containers: [{ name: "mysql", image }] },
  };
  const pod = observeMemberPod("shop-0", [stored], new Date(0));
  const isUpgrade = (next: string): boolean =>
    isImageUpgradePending({ pod, target: { revision: "new", image: next, isRevisionObserved: true } });
  expect(["mysql:8.4", "mysql:9.7"].map(isUpgrade)).toEqual([false, true]);
});
