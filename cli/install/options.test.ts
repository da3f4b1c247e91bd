import { describe, expect, test } from "vitest";
import { parseInstallOptions } from "./options";

const read = (environment: Record<string, string>) => parseInstallOptions(environment);

test("installation options default to all namespaces, any API server address and Pepr's port", () => {
  expect(read({})).toEqual({
    image: "",
    namespaces: [],
    apiServerPorts: [443, 6443],
    apiServerAddresses: [],
    webhookPort: 3000,
    openshift: false,
  });
});

test("reads installation options from environment variables", () => {
  const environment = {
    PORPOISE_API_SERVER_ADDRESSES: "10.0.0.0/28, fd00::/64",
    PORPOISE_WEBHOOK_PORT: "10250",
    PORPOISE_OPENSHIFT: "true",
  };
  expect(read(environment)).toMatchObject({
    apiServerAddresses: ["10.0.0.0/28", "fd00::/64"],
    webhookPort: 10_250,
    openshift: true,
  });
});

describe("an invalid installation option is reported with its name and value", () => {
  test.each([
    ["PORPOISE_API_SERVER_PORTS", "0"],
    ["PORPOISE_API_SERVER_ADDRESSES", "10.0.0.1"],
    ["PORPOISE_API_SERVER_ADDRESSES", "10.0.0.0/33"],
    ["PORPOISE_API_SERVER_ADDRESSES", "api.example/24"],
    ["PORPOISE_WEBHOOK_PORT", "443"],
    ["PORPOISE_WEBHOOK_PORT", "8081"],
    ["PORPOISE_WEBHOOK_PORT", "https"],
    ["PORPOISE_OPENSHIFT", "yes"],
  ])("%s=%s", (name, value) => {
    expect(() => read({ [name]: value })).toThrow(new RegExp(`^${name}: .*; got ${value}$`));
  });
});
