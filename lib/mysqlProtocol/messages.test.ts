import { expect, test } from "vitest";
import { buildErrorPacket, parseErrorPacket } from "./messages";

test.each([
  ["purged", "purged"],
  ["", "MySQL error 1236"],
])("an error packet with the text %j has the message %j", (text, message) => {
  expect(parseErrorPacket(buildErrorPacket(1236, text))).toEqual({ errno: 1236, sqlState: "HY000", message });
});
