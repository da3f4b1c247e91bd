/**
 * Generates the IANA time zone data for MySQL's tables (agent/mysqld/config/timeZones.ts) in moment-timezone's
 * packed format. It runs from 1970, where TIMESTAMP starts, to 2037, where MySQL's own tool stops. MySQL
 * supports 370 transitions per zone.
 */
import data from "moment-timezone/data/packed/latest.json";
import { tz } from "moment-timezone/moment-timezone-utils";

export function renderTimeZonesJson(): string {
  const zones = data.zones.map((zone) => tz.unpack(zone));
  const { version, ...packed } = tz.filterLinkPack(
    { version: data.version, zones, links: data.links },
    1970,
    2037,
  );
  // Drop the last field, which is the zone's population.
  const bare = packed.zones.map((zone) => zone.split("|").slice(0, 5).join("|"));
  return `${JSON.stringify({ version, zones: bare, links: packed.links }, null, 1)}\n`;
}
