/** The restore form, which selects the source and the destination. */
import type { JSX } from "preact";
import { listed } from "../../plugin/status/accessors";
import { rangeOf, type Range } from "../model/restorable";
import type { ClusterFacts } from "../model/wire";
import type { Wish } from "../model/wish";
import { Choose, Text, type Fields, type Filled } from "./fields";
import { localTime } from "./parts";
import { clusterLink, type Route } from "./routes";
import { TaskPage, wishFor } from "./task";

/** Formats a time for a datetime-local input, which uses the browser's time zone. */
function onClock(ms: number): string {
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return local.toISOString().slice(0, 19);
}

interface About {
  readonly facts: ClusterFacts;
  readonly route: Route;
}

export function Restore({ facts, route }: About): JSX.Element {
  const { cluster, nowMs } = facts;
  const range = rangeOf(facts);
  const reach = range?.reach;
  const [at, backup] = [route.query.get("at"), route.query.get("backup")];
  const first: Fields = {
    where: "new",
    into: `${cluster.metadata.name}-restored`,
    from: backup === null && reach ? "moment" : "backup",
    moment: onClock(at === null ? (reach?.toMs ?? nowMs) : Date.parse(at)),
    backup: backup ?? range?.backups.at(-1)?.name ?? "",
  };
  const wish = (fields: Fields): Wish => {
    const { from, moment = "", backup: chosen = "", ...others } = fields;
    const ms = Date.parse(moment);
    const time = Number.isNaN(ms) ? "" : new Date(ms).toISOString().replace(".000Z", "Z");
    return wishFor(cluster, "restore")({ ...others, ...(from === "moment" ? { time } : { backup: chosen }) });
  };
  return (
    <TaskPage
      {...{ title: "Restore", verb: "Restore", back: clusterLink(cluster), first, wish }}
      about="Restoring into a new cluster leaves the original unchanged, so you can compare them before you move the application."
    >
      {(filled) => (
        <>
          <Source {...{ filled, facts, reach }} />
          <Target {...{ filled, name: cluster.metadata.name }} />
        </>
      )}
    </TaskPage>
  );
}

function Source({
  filled,
  facts,
  reach,
}: {
  readonly filled: Filled;
  readonly facts: ClusterFacts;
  readonly reach: Range["reach"];
}): JSX.Element {
  const good = listed(facts.backups)
    .filter(({ status }) => status?.phase === "Succeeded")
    .sort((a, b) => (b.status?.endTime ?? "").localeCompare(a.status?.endTime ?? ""));
  return (
    <>
      <Choose
        {...{ ...filled, name: "from", label: "Source" }}
        choices={[
          ...(reach ? [{ value: "moment", label: "A point in time" }] : []),
          { value: "backup", label: "A backup" },
        ]}
      />
      {filled.fields["from"] === "moment" && reach ? (
        <Text
          {...{ ...filled, name: "moment", label: "Target time", isDateTime: true }}
          hint={`From ${localTime(reach.fromMs)} to ${localTime(reach.toMs)}, in your local time zone.`}
        />
      ) : (
        <Choose
          {...{ ...filled, name: "backup", label: "Backup" }}
          choices={good.map(({ metadata, status }) => ({
            value: metadata.name,
            label: metadata.name,
            hint: [status?.endTime && localTime(Date.parse(status.endTime)), status?.size]
              .filter(Boolean)
              .join(", "),
          }))}
        />
      )}
    </>
  );
}

function Target({ filled, name }: { readonly filled: Filled; readonly name: string }): JSX.Element {
  return (
    <>
      <Choose
        {...{ ...filled, name: "where", label: "Destination" }}
        choices={[
          { value: "new", label: "A new cluster" },
          {
            value: "here",
            label: `In place, replacing the data of ${name}`,
            hint: "can be reverted until you accept the restore",
          },
        ]}
      />
      {filled.fields["where"] === "here" ? (
        <>
          <Text
            {...{ ...filled, name: "databases", label: "Databases", hint: "Leave empty for all databases." }}
          />
          <Text {...{ ...filled, name: "confirm", label: `Type ${name} to confirm` }} />
        </>
      ) : (
        <Text {...{ ...filled, name: "into", label: "Name of the new cluster" }} />
      )}
    </>
  );
}
