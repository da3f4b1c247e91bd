/** Only the latest leader of the surviving cluster may write a slice. */
import { expect, test } from "vitest";
import type { PublishEndpointsRequest } from "../../../api/wire/publish";
import { decideSliceWrite } from "./conditionalWrite";

const request = (term: number, ip = "10.0.0.1"): PublishEndpointsRequest => ({
  service: "primary",
  term,
  leader: "shop-0.a",
  endpoints: [{ instance: "shop-0", pod: "shop-0-0", ip }],
});

test("writes a slice unless it has a higher term or is already up to date", () => {
  const stored = { term: 3, version: "1", ips: ["10.0.0.1"] };
  expect(decideSliceWrite(undefined, request(3))).toBe("write");
  expect(decideSliceWrite(stored, request(2))).toEqual({ result: "superseded", term: 3 });
  expect(decideSliceWrite(stored, request(3))).toEqual({ result: "same" });
  expect(decideSliceWrite(stored, request(3, "10.0.0.2"))).toBe("write");
  expect(decideSliceWrite(stored, request(4))).toBe("write");
});

test("the old majority cannot reclaim the Service after a quorum recovery, whatever its term", () => {
  const recovered = { ...request(4), clusterId: "new", formerClusterIds: ["old"] };
  const returned = { ...request(9), clusterId: "old", formerClusterIds: [] };
  const stored = { term: 7, version: "1", ips: ["10.0.0.2"] };
  expect(decideSliceWrite({ ...stored, clusterId: "old" }, recovered)).toBe("write");
  const refusal = { result: "superseded", term: 7, clusterId: "new" };
  expect(decideSliceWrite({ ...stored, clusterId: "new" }, returned)).toEqual(refusal);
  expect(decideSliceWrite({ ...stored, clusterId: "old" }, returned)).toBe("write");
  expect(decideSliceWrite(stored, returned)).toBe("write"); // Older releases wrote no cluster ID.
});
