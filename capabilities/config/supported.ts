/** Computes the Supported condition: whether the running MySQL series still receives upstream fixes. Pure. */
import { seriesNamed, successorOf, supportOf } from "../../api/mysql/series";
import { seriesOf, patchOf } from "../../api/mysql/versions";
import { bad, good, type Facts, type Finding } from "../run/status/facts";

export const supported = ({ cluster, members, now }: Facts): Finding =>
  supportFinding(
    members.writer?.mysqlVersion ?? cluster.status?.version ?? String(cluster.spec.version),
    now,
  );

/** `version` may come from the server or from the spec. */
export function supportFinding(version: string, now: Date): Finding {
  const series = seriesOf(patchOf(version) ?? version);
  const known = seriesNamed(series);
  if (known === undefined) return good("Supported", `No end-of-life date is known for MySQL ${version}.`);
  const next = successorOf(series);
  const way = next === undefined ? "" : ` Upgrade to ${next}.`;
  const state = supportOf(series, now);
  if (state === "ended")
    return bad(
      "Supported",
      "VersionEnded",
      `MySQL ${series} reached end of life on ${known.ends} and no longer receives security fixes.${way}`,
    );
  if (state === "ending")
    return bad("Supported", "VersionEnding", `MySQL ${series} reaches end of life on ${known.ends}.${way}`);
  return good("Supported", `MySQL ${series} is supported until ${known.ends}.`);
}
