/** A name from a user's resource can only address the object of that name in the requested namespace. */
import { describe, expect, test } from "vitest";
import { buildKubeApiPath } from "./client";
import { buildApiServerUrl } from "./connection";

const secret = (name: string, namespace = "shop") => ({ apiVersion: "v1", kind: "Secret", name, namespace });

describe("an API path rejects a name that would escape its segment", () => {
  const NAMES = [
    "../../web/secrets/tls",
    "..",
    ".",
    "",
    "a/b",
    "a?watch=1",
    "a#b",
    "%2e%2e%2fweb",
    "a\\..\\b",
    "a b",
  ];
  test.each(NAMES)("%j", (name) => {
    expect(() => buildKubeApiPath(secret(name))).toThrow("is not a valid Kubernetes object name");
    expect(() => buildKubeApiPath(secret("tls", name))).toThrow("is not a valid Kubernetes object name");
  });
});

test.each(["tls", "tls.shop", "a..b", "system:node"])("%s stays one segment of the path", (name) => {
  const { pathname } = buildApiServerUrl("https://10.0.0.1/k8s/clusters/c-1", buildKubeApiPath(secret(name)));
  const segments = pathname.split("/").map(decodeURIComponent);
  expect(segments).toEqual([
    "",
    "k8s",
    "clusters",
    "c-1",
    "api",
    "v1",
    "namespaces",
    "shop",
    "secrets",
    name,
  ]);
});
