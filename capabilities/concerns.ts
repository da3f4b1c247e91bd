/**
 * Every feature, in the order in which they run: pods need the Secrets, the accounts the CA, the members'
 * answers the pods.
 */
import type { ArchiveBook } from "./backup/archive/book";
import { archive } from "./backup/archive/concern";
import { accounts, type Places } from "./users/concern";
import { backups } from "./backup/copies/concern";
import type { Backups } from "./backup/copies/kind";
import { init } from "./bootstrap/init";
import { restore } from "./bootstrap/restore";
import { catalog } from "./catalog/concern";
import { config } from "./config/concern";
import { credentials } from "./credentials/concern";
import { hours } from "./hours/concern";
import { instances, retirement, stop } from "./instances/concern";
import { members } from "./members/concern";
import { monitoring } from "./monitoring/concern";
import { network } from "./network/concern";
import { operations } from "./operations/concern";
import { filling } from "./operations/filling";
import type { Operations } from "./operations/store";
import { upgradeCheck } from "./operations/upgradeCheck";
import { exchange, restores } from "./backup/restores/concern";
import type { Restores } from "./backup/restores/kind";
import type { PoolBook } from "./pools/book";
import { pools } from "./pools/concern";
import { proxies } from "./proxy/concern";
import { preference } from "./preference/concern";
import { resources } from "./resources/concern";
import { rollout } from "./rollout/concern";
import type { Concern } from "./run/concern";
import { endpoints, services } from "./services/concern";
import { link, sites } from "./sites/concern";
import { storage } from "./storage/concern";
import { certified, tls } from "./tls/concern";

/** What the controller knows of the records about clusters; of a kind that is absent none are carried out. */
export interface RecordBooks {
  readonly operations?: Operations;
  readonly backups?: Backups;
  readonly archives?: ArchiveBook;
  readonly restores?: Restores;
  readonly pools?: PoolBook;
  /** Where the leaders are, for declared accounts. */
  readonly places?: Places;
}

export const concernsWith = (known: RecordBooks = {}): readonly Concern[] => [
  catalog,
  tls,
  credentials,
  config,
  services,
  network,
  link,
  restore,
  init,
  instances,
  ...(known.restores ? [exchange(known.restores)] : []),
  members,
  sites,
  ...(known.pools ? [pools(known.pools)] : []),
  storage,
  certified,
  endpoints,
  ...(known.places ? [accounts(known.places)] : []),
  filling,
  upgradeCheck,
  ...(known.operations ? [operations(known.operations)] : []),
  ...(known.restores ? [restores(known.restores)] : []),
  ...(known.backups ? [backups(known.backups)] : []),
  archive(known.archives),
  monitoring(),
  proxies(),
  retirement,
  resources,
  hours,
  rollout,
  preference,
  stop,
];
