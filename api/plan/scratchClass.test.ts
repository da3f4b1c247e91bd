/** A backup must leave no disk behind if an equivalent class deletes its volumes. */
import { expect, test } from "vitest";
import { scratchClass, type Asked, type ScratchClass, type StorageClass } from "./scratchClass";

const of = (name: string, more: Partial<StorageClass> = {}): StorageClass => ({
  ...{ metadata: { name }, provisioner: "ebs.csi.aws.com", parameters: { type: "gp3" } },
  ...{ reclaimPolicy: "Delete", ...more },
});
const RETAINS = { reclaimPolicy: "Retain" };
const isDefault = { "storageclass.kubernetes.io/is-default-class": "true" };

test.each<[string, Asked, readonly StorageClass[], ScratchClass]>([
  ["that of the data", { data: "gp3" }, [of("gp3")], { name: "gp3" }],
  ["the one that is named", { named: "io2", data: "gp3" }, [of("gp3"), of("io2")], { name: "io2" }],
  ["Kubernetes' default", {}, [of("gp3")], {}],
  ["nobody knows the classes", { data: "gp3" }, [], { name: "gp3" }],
  ["its like that deletes", { data: "keep" }, [of("keep", RETAINS), of("gp3")], { name: "gp3" }],
  [
    "the like of the default",
    {},
    [of("keep", { ...RETAINS, metadata: { name: "keep", annotations: isDefault } }), of("gp3")],
    { name: "gp3" },
  ],
  [
    "no other disks",
    { data: "keep" },
    [of("keep", RETAINS), of("hdd", { parameters: { type: "st1" } }), of("nfs", { provisioner: "nfs" })],
    { name: "keep", retains: "keep" },
  ],
  [
    "a named one that retains is meant",
    { named: "keep" },
    [of("keep", RETAINS), of("gp3")],
    { name: "keep", retains: "keep" },
  ],
])("%s", (_, asked, classes, expected) => expect(scratchClass(asked, classes)).toEqual(expected));
