/** A backup must leave no disk behind if an equivalent class deletes its volumes. */
import { expect, test } from "vitest";
import { scratchClass, type Asked, type ScratchClass, type StorageClass } from "./scratchClass";

const of = (name: string, more: Partial<StorageClass> = {}): StorageClass => ({
  metadata: { name },
  provisioner: "ebs.csi.aws.com",
  parameters: { type: "gp3" },
  reclaimPolicy: "Delete",
  ...more,
});
const RETAINS = { reclaimPolicy: "Retain" };
const isDefault = { "storageclass.kubernetes.io/is-default-class": "true" };

test.each<[string, Asked, readonly StorageClass[], ScratchClass]>([
  ["uses the class of the data volumes", { data: "gp3" }, [of("gp3")], { name: "gp3" }],
  [
    "prefers the configured scratch class",
    { named: "io2", data: "gp3" },
    [of("gp3"), of("io2")],
    { name: "io2" },
  ],
  ["falls back to the default StorageClass", {}, [of("gp3")], {}],
  ["uses the class of the data volumes when the classes are unknown", { data: "gp3" }, [], { name: "gp3" }],
  [
    "replaces a retaining class with an equivalent that deletes volumes",
    { data: "keep" },
    [of("keep", RETAINS), of("gp3")],
    { name: "gp3" },
  ],
  [
    "replaces a retaining default class with an equivalent",
    {},
    [of("keep", { ...RETAINS, metadata: { name: "keep", annotations: isDefault } }), of("gp3")],
    { name: "gp3" },
  ],
  [
    "keeps a retaining class that has no equivalent",
    { data: "keep" },
    [of("keep", RETAINS), of("hdd", { parameters: { type: "st1" } }), of("nfs", { provisioner: "nfs" })],
    { name: "keep", retains: "keep" },
  ],
  [
    "keeps a retaining class that is configured explicitly",
    { named: "keep" },
    [of("keep", RETAINS), of("gp3")],
    { name: "keep", retains: "keep" },
  ],
])("%s", (_, asked, classes, expected) => expect(scratchClass(asked, classes)).toEqual(expected));
