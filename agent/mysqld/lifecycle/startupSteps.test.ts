import { expect, test } from "vitest";
import { setMissingOptions } from "./startupSteps";

test.each([
  ["max_connections = 10", true],
  ["max_connections = 10\nwait_timeout = 5", false],
])("with the options %j, startup waits for the online options: %s", async (config, expected) => {
  let isSet = false;
  const setOnlineOptions = () => new Promise(setImmediate).then(() => void (isSet = true));
  await setMissingOptions(
    { onlineOptionNames: ["max_connections", "wait_timeout"], setOnlineOptions },
    config,
  );
  expect(isSet).toBe(expected);
});
