import { expect, test } from "vitest";
import { DeclaredBook } from "./book";
import type { Declared } from "./kind";

const user = (resourceVersion: string): Declared => ({
  apiVersion: "porpoise.dev/v1",
  kind: "MySQLUser",
  spec: { cluster: "shop" },
  metadata: { name: "api", namespace: "retail", resourceVersion },
});

test("ignores a superseded version from a lagging watch", () => {
  const book = new DeclaredBook();
  const version = () => book.of("retail/shop")[0]?.metadata.resourceVersion;
  book.note(user("1"));
  book.write(user("2"), "1");
  book.note(user("1"));
  expect(version()).toBe("2");
  book.note(user("3"));
  expect(version()).toBe("3");
  book.forget(user("3"));
  book.note(user("1"));
  expect(version()).toBe("1");
});
