import { expect, test } from "vitest";
import { pushCommand, pushesOf } from "./registry";

test("pushes both images to PORPOISE_REGISTRY, except those that are specified explicitly", () => {
  expect(pushesOf({}, "5e0c")).toEqual([]);
  expect(pushesOf({ PORPOISE_REGISTRY: "r:5000/db/" }, "5e0c")).toEqual([
    { part: "porpoise", image: "r:5000/db/porpoise:5e0c", setting: "r:5000/db/porpoise:5e0c" },
    { part: "engine", image: "r:5000/db/mysql:9.7", setting: "r:5000/db/mysql" },
  ]);
  const named = { PORPOISE_REGISTRY: "r", PORPOISE_MYSQL_IMAGE: "mine/mysql" };
  expect(pushesOf(named, "5e0c").map(({ part }) => part)).toEqual(["porpoise"]);
  expect(() => pushesOf({ PORPOISE_REGISTRY: "https://r/x" }, "5e0c")).toThrow("host/path, without https://");
});

test("skips TLS verification only for a registry on localhost", () => {
  expect(pushCommand("localhost:5000/mysql:9.7", "a.tar")).toContain("--dest-tls-verify=false");
  expect(pushCommand("r.example:5000/mysql:9.7", "a.tar").join(" ")).toBe(
    "copy oci-archive:a.tar docker://r.example:5000/mysql:9.7",
  );
});
