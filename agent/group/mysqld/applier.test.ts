import { expect, test } from "vitest";
import { findApplierError } from "./applier";

const UUID = "0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10";
const logged = (number: number, cause: string, errno: number) => ({
  data: `Replica SQL for channel 'group_replication_applier': Worker 1 failed executing transaction '${UUID}:${number}'; ${cause}, Error_code: MY-00${errno}`,
});
const LOG = [
  logged(
    8,
    "Error 'Operation failed' on query. Default database: ''. Query: 'CREATE USER u IDENTIFIED BY 'secret''",
    1396,
  ),
  logged(
    7,
    "Could not execute Write_rows event on table app.t; Duplicate entry 'secret' for key 'k', Error_code: 1062",
    1062,
  ),
  logged(9, "Replica worker has stopped after at least one previous worker encountered an error", 3030),
];

test.each([
  [6, `transaction ${UUID}:7 failed with error 1062 on table app.t`],
  [7, `transaction ${UUID}:8 failed with error 1396 in CREATE USER`],
  [8, undefined],
])("a group member that has executed %i transactions reports the applier error %j", (count, message) => {
  expect(findApplierError(LOG, `${UUID}:1-${count}`)?.message).toBe(message);
});
