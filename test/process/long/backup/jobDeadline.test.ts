import { expect, onTestFinished, test } from "vitest";
import { extendJobDeadline } from "../../../../capabilities/backup/jobs/deadline";
import type { Job } from "../../../../capabilities/backup/jobs/jobs";
import { createKubeClientFromFile, startApiServer } from "../../../kit/apiserver/start";

test("the API server accepts a later deadline for an existing Job", async () => {
  const api = await startApiServer();
  onTestFinished(() => api.stop());
  const kube = createKubeClientFromFile(api.kubeconfig);
  const ref = { apiVersion: "batch/v1", kind: "Job", name: "restore", namespace: "default" };
  const { apiVersion, kind, ...metadata } = ref;
  const template = { spec: { restartPolicy: "Never", containers: [{ name: "backup", image: "mysql" }] } };
  await kube.create({ apiVersion, kind, metadata, spec: { activeDeadlineSeconds: 86_400, template } } as Job);
  const job = (await kube.get<Job>(ref))!;
  const advancedAtMs = Date.parse(job.metadata.creationTimestamp!) + 7_200_000;
  const progress = { phase: "fetching", bytes: 1, totalBytes: 2, bytesPerSecond: 1, advancedAtMs } as const;
  await extendJobDeadline({ kube, now: new Date(advancedAtMs) }, job, { kind: "running", pod: "", progress });
  expect((await kube.get<Job>(ref))?.spec?.activeDeadlineSeconds).toBe(86_400 + 7_200);
}, 180_000);
