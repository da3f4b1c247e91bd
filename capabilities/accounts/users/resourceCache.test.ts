import { expect, test } from "vitest";
import { AccountResourceCache } from "./resourceCache";
import type { AccountResource } from "./resources";

const user = (resourceVersion: string): AccountResource => ({
  apiVersion: "porpoise.dev/v1",
  kind: "MySQLUser",
  spec: { cluster: "shop" },
  metadata: { name: "api", namespace: "retail", resourceVersion },
});

test("ignores a superseded version from a lagging watch", () => {
  const cache = new AccountResourceCache();
  const version = () => cache.listForCluster("retail/shop")[0]?.metadata.resourceVersion;
  cache.upsert(user("1"));
  cache.recordWrite(user("2"), "1");
  cache.upsert(user("1"));
  expect(version()).toBe("2");
  cache.upsert(user("3"));
  expect(version()).toBe("3");
  cache.remove(user("3"));
  cache.upsert(user("1"));
  expect(version()).toBe("1");
});
