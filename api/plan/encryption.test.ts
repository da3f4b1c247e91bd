import { expect, test } from "vitest";
import { applyClusterDefaults } from "../kinds/mysqlcluster";
import { collectRequestedOptions, computeDefaultOptions } from "./effectiveOptions";
import { computeTemporarySpaceBytes } from "./encryption";
import { serializePodTemplateFields, serializeTemplateWithoutResources } from "./rollout";

const [MIB, GIB] = [2 ** 20, 2 ** 30];
const encryption = { keyring: { secretName: "key" } };

test.each([
  { gib: 1, isLimit: false, mib: 1_024 },
  { gib: 16, isLimit: false, mib: 16_384 },
  { gib: 1, isLimit: true, mib: 128 },
  { gib: 2, isLimit: true, mib: 128 },
  { gib: 4, isLimit: true, mib: 1_024 },
  { gib: 16, isLimit: true, mib: 4_096 },
])("$gib GiB of memory (limit: $isLimit) give $mib MiB of temporary space", ({ gib, isLimit, mib }) => {
  const memory = { bytes: gib * GIB, limitBytes: isLimit ? gib * GIB : Infinity };
  const options = computeDefaultOptions(memory.bytes, memory.limitBytes);
  expect(computeTemporarySpaceBytes(memory, options)).toBe(mib * MIB);
});

test("a large buffer pool leaves less temporary space", () => {
  const memory = { bytes: 16 * GIB, limitBytes: 16 * GIB };
  expect(computeTemporarySpaceBytes(memory, { innodb_buffer_pool_size: "14G" })).toBe(1_152 * MIB);
});

test("an encrypted cluster ignores options that would put plain files on a volume", () => {
  const sources = {
    config: { "loose-innodb-tmpdir": "/data", log_output: "TABLE", slow_query_log: true },
    fileOptions: { tmpdir: "/spill", core_file: true, general_log_file: "/data/all.log" },
  };
  expect(collectRequestedOptions({ ...sources, encryption })).toEqual({ slow_query_log: true });
  expect(Object.keys(collectRequestedOptions(sources))).toHaveLength(6);
});

test.each([serializePodTemplateFields, serializeTemplateWithoutResources])(
  "an encrypted pod from 0.7.0, which was recorded like a plain one, is outdated",
  (serialize) => {
    const recorded = serialize(applyClusterDefaults({}), "image");
    expect(serialize(applyClusterDefaults({ encryption }), "image")).not.toBe(recorded);
  },
);
