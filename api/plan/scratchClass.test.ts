/** A backup must leave no disk behind if an equivalent class deletes its volumes. */
import { expect, test } from "vitest";
import {
  selectScratchStorageClass,
  type ScratchClassPreferences,
  type ScratchClassSelection,
  type StorageClass,
} from "./scratchClass";

const buildClass = (name: string, more: Partial<StorageClass> = {}): StorageClass => ({
  metadata: { name },
  provisioner: "ebs.csi.aws.com",
  parameters: { type: "gp3" },
  reclaimPolicy: "Delete",
  ...more,
});
const RETAINS = { reclaimPolicy: "Retain" };
const isDefault = { "storageclass.kubernetes.io/is-default-class": "true" };

test.each<[string, ScratchClassPreferences, readonly StorageClass[], ScratchClassSelection]>([
  ["uses the class of the data volumes", { dataClass: "gp3" }, [buildClass("gp3")], { name: "gp3" }],
  [
    "prefers the configured scratch class",
    { requestedClass: "io2", dataClass: "gp3" },
    [buildClass("gp3"), buildClass("io2")],
    { name: "io2" },
  ],
  ["falls back to the default StorageClass", {}, [buildClass("gp3")], {}],
  [
    "uses the class of the data volumes when the classes are unknown",
    { dataClass: "gp3" },
    [],
    { name: "gp3" },
  ],
  [
    "replaces a retaining class with an equivalent that deletes volumes",
    { dataClass: "keep" },
    [buildClass("keep", RETAINS), buildClass("gp3")],
    { name: "gp3" },
  ],
  [
    "replaces a retaining default class with an equivalent",
    {},
    [
      buildClass("keep", { ...RETAINS, metadata: { name: "keep", annotations: isDefault } }),
      buildClass("gp3"),
    ],
    { name: "gp3" },
  ],
  [
    "keeps a retaining class that has no equivalent",
    { dataClass: "keep" },
    [
      buildClass("keep", RETAINS),
      buildClass("hdd", { parameters: { type: "st1" } }),
      buildClass("nfs", { provisioner: "nfs" }),
    ],
    { name: "keep", retainingClass: "keep" },
  ],
  [
    "keeps a retaining class that is configured explicitly",
    { requestedClass: "keep" },
    [buildClass("keep", RETAINS), buildClass("gp3")],
    { name: "keep", retainingClass: "keep" },
  ],
])("%s", (_, preferences, classes, expected) =>
  expect(selectScratchStorageClass(preferences, classes)).toEqual(expected),
);
