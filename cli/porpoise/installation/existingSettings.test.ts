/**
 * Tests the existing settings that an installation preserves. All Pepr modules share one namespace, so its
 * pod security labels also affect other modules.
 */
import { beforeEach, expect, test } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { FakeKube } from "../../../test/kit/controller/fakes";
import { readSamplePeprBuild } from "../../../test/samples/peprBuild";
import { applyOperatorNamespace } from "./apply";
import { inheritInstalledSettings } from "./deploy";
import { parseInstallOptions } from "../../install/options";
import { buildInstallManifests } from "../../install/buildManifests";

const ENFORCE = "pod-security.kubernetes.io/enforce";
const release = (environment: Record<string, string> = {}) =>
  buildInstallManifests({
    generated: readSamplePeprBuild(),
    crds: [],
    rbac: { rbac: [], rbacAdmission: [] },
    revision: "",
    options: parseInstallOptions(environment),
  });
const namespaces = release().filter(({ kind }) => kind === "Namespace");

let kube: FakeKube;
let messages: string[];
beforeEach(() => {
  kube = new FakeKube();
  messages = [];
});

const print = (line: string) => void messages.push(line);
const deployed = (name: string) =>
  kube.put({ apiVersion: "apps/v1", kind: "Deployment", metadata: { name, namespace: "pepr-system" } });
const labels = () => kube.find<KubeObject>("Namespace pepr-system")?.metadata.labels ?? {};

test("the restricted Pod Security Standard is enforced if Porpoise is alone in its namespace", async () => {
  deployed("pepr-porpoise");
  deployed("pepr-porpoise-watcher");
  await applyOperatorNamespace(kube, namespaces, print);
  expect(labels()[ENFORCE]).toBe("restricted");
});

test("the restricted Pod Security Standard only warns if another Pepr module shares the namespace", async () => {
  deployed("pepr-uds-core");
  await applyOperatorNamespace(kube, namespaces, print);
  expect(labels()).not.toHaveProperty([ENFORCE]);
  expect(labels()).toMatchObject({ "pod-security.kubernetes.io/warn": "restricted" });
  expect(messages.at(-1)).toBe(
    'namespace pepr-system also contains pepr-uds-core, so the "restricted" Pod Security Standard is set to warn instead of enforce',
  );
});

test("existing pod security enforcement is kept and reported with the command that removes it", async () => {
  deployed("pepr-uds-core");
  const [namespace] = namespaces;
  const set = { ...namespace, metadata: { name: "pepr-system", labels: { [ENFORCE]: "restricted" } } };
  kube.put(set);
  kube.apply = async (object) => object;
  await applyOperatorNamespace(kube, namespaces, print);
  expect(messages.at(-1)).toContain(`kubectl label namespace pepr-system ${ENFORCE}-`);
});

test("an upgrade keeps the installed webhook port unless another is specified", async () => {
  const wanted = parseInstallOptions({});
  expect(await inheritInstalledSettings(kube, wanted, {})).toEqual(wanted);
  release({ PORPOISE_WEBHOOK_PORT: "10250" }).forEach((manifest) => kube.put(manifest));
  expect(await inheritInstalledSettings(kube, wanted, {})).toEqual({ ...wanted, webhookPort: 10_250 });
  expect(await inheritInstalledSettings(kube, wanted, { PORPOISE_WEBHOOK_PORT: "3000" })).toEqual(wanted);
});

test("an upgrade keeps the installed custom image unless another is specified", async () => {
  const wanted = parseInstallOptions({ PORPOISE_IMAGE: "" });
  for (const variable of ["PORPOISE_IMAGE", "PORPOISE_NODE_IMAGE"]) {
    const own = `registry.example/${variable.toLowerCase()}:7`;
    release({ PORPOISE_IMAGE: "", [variable]: own }).forEach((manifest) => kube.put(manifest));
    expect(await inheritInstalledSettings(kube, wanted, {})).toEqual({ ...wanted, nodeImage: own });
    expect(await inheritInstalledSettings(kube, wanted, { PORPOISE_NODE_IMAGE: "node:24-slim" })).toEqual(
      wanted,
    );
  }
  release({ PORPOISE_IMAGE: "" }).forEach((manifest) => kube.put(manifest));
  expect(await inheritInstalledSettings(kube, wanted, {})).toEqual(wanted);
});
