import { expect, test } from "vitest";
import { parseSiteChannelState, type SiteChannelState } from "./channel";

const UUID = "aaaaaaaa-0000-4000-8000-000000000001";

test("the reported lag does not grow on a replica cluster that stays three seconds behind", () => {
  let channel: SiteChannelState | undefined;
  for (let second = 4; second < 100; second++) {
    const row = {
      Channel_Name: "site",
      Replica_IO_Running: "Yes",
      Replica_SQL_Running: "Yes",
      Seconds_Behind_Source: 3,
      Retrieved_Gtid_Set: `${UUID}:1-${second}`,
      Executed_Gtid_Set: `${UUID}:1-${second - 3}`,
    };
    channel = parseSiteChannelState([row], channel, 1_000 * second);
    expect(channel).toMatchObject({ lagMs: 3_000, backlog: 3 });
  }
});
