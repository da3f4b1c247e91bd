/** Builds events for archive gaps and for members that retain unarchived binary logs. Pure. */
import type { ClusterEvent } from "../../../api/kinds/events";
import type { Change } from "../../run/reconciler";
import { conditionIn } from "../../run/status/facts";
import type { Observed } from "../../run/observed";
import { isArchiving } from "./state";

export const events = (change: Change): readonly ClusterEvent[] => [
  ...gapEvents(change),
  ...logEvents(change),
];

function gapEvents({ before, after, observed }: Change): readonly ClusterEvent[] {
  const [was, is] = [before, after].map((status) => {
    const found = conditionIn(status, "Recoverable");
    return found?.reason === "ArchiveGap" ? found.message : undefined;
  });
  if (is !== undefined) return is === was ? [] : [{ reason: "ArchiveGap", message: is }];
  const { state } = observed.archive ?? {};
  const isOver = was !== undefined && isArchiving(state) && !state?.gap;
  const message = "A backup leads across the gap in the archive: every moment after it can be restored.";
  return isOver ? [{ reason: "ArchiveWhole", message }] : [];
}

function logEvents({ before, after, observed }: Change): readonly ClusterEvent[] {
  const [was = [], is = []] = [before?.backup?.keepingLogs, after.backup?.keepingLogs];
  const isNeeded = observed.archive?.logs.isNeeded === true;
  const begun = is.filter((name) => !was.includes(name));
  const givenUp = isNeeded ? was.filter((name) => !is.includes(name) && isMember(name, observed)) : [];
  const kept = `${begun.join(", ")}: deletes no binary logs until the archive, which is behind, has read them.`;
  const lost = `${givenUp.join(", ")}: its volume is nearly full, so it deletes binary logs again that are not archived.`;
  const over = "Binary logs are deleted by their age again: the archive has caught up, or is off.";
  return [
    ...(begun.length > 0 ? [{ reason: "LogsKept", message: kept } as const] : []),
    ...(givenUp.length > 0 ? [{ reason: "LogsGivenUp", message: lost } as const] : []),
    ...(was.length > 0 && !isNeeded ? [{ reason: "LogsReleased", message: over } as const] : []),
  ];
}

const isMember = (name: string, { instances = [] }: Partial<Observed>): boolean =>
  instances.some((one) => one.name === name && one.wanted);
