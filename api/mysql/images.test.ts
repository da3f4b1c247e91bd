import { describe, expect, test } from "vitest";
import {
  resolveComponentImage,
  readImageOverrides,
  buildImageEnvironment,
  readInstallationImages,
} from "./images";

test.each([
  [{ version: "9.7" }, "registry.example/mysql:9.7"],
  [{ version: "9.7.4" }, "registry.example/mysql:9.7"],
  [{ version: "9.7.4", image: "corp/mysql:9" }, "corp/mysql:9"],
])("the MySQL image for %o is %s", (spec, image) =>
  expect(resolveComponentImage("engine", spec, { engine: "registry.example/mysql" })).toBe(image),
);

describe("installation images", () => {
  const environment = { PORPOISE_MYSQL_IMAGE: "registry.example/mysql", PORPOISE_OPENSHIFT: "true" };

  test("come from the environment and default to public images", () => {
    expect(readInstallationImages(environment).engine).toBe("registry.example/mysql");
    expect(readInstallationImages({})).toEqual({
      porpoise: "",
      node: "docker.io/library/node:24-slim",
      engine: "docker.io/library/mysql",
      exporter: "docker.io/prom/mysqld-exporter:v0.19.0",
      haproxy: "docker.io/library/haproxy:3.2",
      router: "container-registry.oracle.com/mysql/community-router:9.7",
      proxysql: "docker.io/proxysql/proxysql:3.0.11",
    });
  });

  test("survive a round trip through the chart values", () => {
    const options = readImageOverrides(environment);
    expect(options).toEqual({ mysqlImage: "registry.example/mysql" });
    expect(readInstallationImages(buildImageEnvironment(options))).toEqual(
      readInstallationImages(environment),
    );
  });
});
