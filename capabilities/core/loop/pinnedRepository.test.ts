import { expect, test } from "vitest";
import { FakeKube, buildSampleCluster } from "../../../test/kit/controller/fakes";
import { readControllerSettings } from "../cluster/settings";
import { withPinnedMysqlImage, pinMysqlImageRepository } from "./pinnedRepository";
import type { ReconcileDependencies } from "./dependencies";

const standard = readControllerSettings({ PORPOISE_IMAGE: "ours" });
const named = readControllerSettings({ PORPOISE_IMAGE: "ours", PORPOISE_MYSQL_IMAGE: "corp/mysql" });
const NOTE = "porpoise.dev/mysql-image";

interface Case {
  /** The image of the existing StatefulSet. */
  readonly runningImage?: string;
  readonly settings?: typeof standard;
  readonly spec?: Parameters<typeof buildSampleCluster>[0];
  readonly annotation?: string;
}

/** Returns the chosen repository and the annotation. */
async function resolveRepository({ runningImage, settings = standard, spec = {}, annotation }: Case) {
  const kube = new FakeKube();
  const labels = { "porpoise.dev/cluster": "shop", "app.kubernetes.io/component": "instance" };
  const metadata = { name: "shop-0", namespace: "retail", labels };
  const template = { spec: { containers: [{ name: "mysql", image: runningImage }] } };
  const set = { apiVersion: "apps/v1", kind: "StatefulSet", metadata, spec: { template } };
  if (runningImage !== undefined) kube.put(set);
  const cluster = buildSampleCluster(spec, annotation ? { annotations: { [NOTE]: annotation } } : {});
  kube.put(cluster);
  const common = { kube, settings } as unknown as ReconcileDependencies;
  const dependencies = await withPinnedMysqlImage(common, cluster);
  const noted = await pinMysqlImageRepository(dependencies, cluster);
  return [dependencies.settings.images.engine, noted.metadata.annotations?.[NOTE]];
}

const ours = standard.images.engine;

test.each<[what: string, Case, engine: string, note: string | undefined]>([
  ["pins the default repository for a new cluster", {}, ours, ours],
  [
    "pins the repository that a cluster from an earlier release uses",
    { runningImage: "corp:5000/db/mysql:9.7" },
    "corp:5000/db/mysql",
    "corp:5000/db/mysql",
  ],
  [
    "prefers the pinned repository to the running one",
    { runningImage: "other/mysql:9.7", annotation: "corp/mysql" },
    "corp/mysql",
    "corp/mysql",
  ],
  [
    "does not pin the repository of spec.image",
    { runningImage: "own/mysql:9.7", spec: { image: "own/mysql:9.7" } },
    ours,
    ours,
  ],
  [
    "uses the installation's repository without pinning it",
    { runningImage: "former/mysql:9.7", settings: named },
    "corp/mysql",
    undefined,
  ],
])("%s", async (_, given, engine, note) => expect(await resolveRepository(given)).toEqual([engine, note]));
