import { expect, test } from "vitest";
import { describeInitConnectFailures, splitSqlStatements, omitInvalidInitConnect } from "./initConnect";
import type { SqlRow } from "../connections/session";

/** A mysqld with a current `init_connect` value, which rejects one character set and one procedure. */
class FakeMysqld {
  readonly preparedStatements: string[] = [];
  constructor(private readonly currentValue = "") {}

  query = async (): Promise<readonly SqlRow[]> => [{ present: this.currentValue }];
  batch = async (statements: readonly string[]) => {
    const [hex = ""] = /(?<=0x)\w+/.exec(statements[0] ?? "") ?? [];
    const text = Buffer.from(hex, "hex").toString();
    this.preparedStatements.push(text);
    if (/utf8mb5/.test(text))
      throw Object.assign(new Error("Unknown character set: 'utf8mb5'"), { errno: 1115 });
    if (/audit/.test(text)) throw Object.assign(new Error("no such procedure"), { errno: 1305 });
    return [];
  };
}

const BAD = "SET @a=1; SET NAMES utf8mb5";
const rejectedOptions = {
  init_connect: "this value would make every login fail: Unknown character set: 'utf8mb5'",
};

test("an init_connect that would fail for every login is not set, and is reported", async () => {
  const options = { init_connect: BAD, wait_timeout: "5" };
  expect(await omitInvalidInitConnect(new FakeMysqld("SET @a=2"), options)).toEqual({
    options: { wait_timeout: "5" },
    rejectedOptions,
  });
  expect(await omitInvalidInitConnect(new FakeMysqld(BAD), options)).toEqual({
    options: { wait_timeout: "5", init_connect: "" },
    rejectedOptions,
  });
});

test("an init_connect that calls a procedure that does not exist yet is set", async () => {
  const options = { init_connect: "CALL audit.login()" };
  expect(await omitInvalidInitConnect(new FakeMysqld(), options)).toEqual({ options, rejectedOptions: {} });
});

test("splits statements at semicolons outside quotes", () => {
  expect(splitSqlStatements("SET @a='x;\\';y'; SET @b=`;` ;")).toEqual(["SET @a='x;\\';y'", " SET @b=`;` "]);
});

test("reports the accounts for which init_connect fails, without the error text", () => {
  const line = (user: string) =>
    `Aborted connection 9 to db: 'x' user: '${user}' host: 'h' (init_connect command failed; diagnostics area: MY-001062 - Duplicate entry 'secret' for key 'k')`;
  expect(
    describeInitConnectFailures([{ data: line("web") }, { data: line("app") }, { data: line("web") }]),
  ).toBe("logins of app, web are rejected because init_connect fails with error 1062");
  expect(describeInitConnectFailures([])).toBeUndefined();
});
