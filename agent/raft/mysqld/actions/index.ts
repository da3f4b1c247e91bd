/** The handler for each mysqld action. The type ensures that none is missing. */
import type { MysqldActionName } from "../../core/types";
import { armSemiSyncPrimary } from "./arm";
import { commitTermBarrier } from "./barrier";
import { cloneFromDonor } from "./clone";
import { closeSwitchoverTargetToClients } from "./closeAhead";
import type { MysqldActionHandler } from "./context";
import { drainRelayLog } from "./drain";
import { readmitMemberToReplication, excludeMemberFromReplication } from "./exclude";
import { fenceMysqld } from "./fence";
import { followPrimary } from "./follow";
import { classifyTransactions, commitEmptyTransactions } from "./harmless";
import { commitMarkerTransaction } from "./mark";
import { openPrimaryToClients } from "./open";
import { quiescePrimary } from "./quiesce";
import { readReceivedGtids, stopReplicationReceiver } from "./receiver";
import { recoverDataAfterPowerLoss } from "./recoverData";
import { rewindCrashedPrimary } from "./rewind";
import { setRequiredAcknowledgements } from "./setAcks";
import { startMysqld } from "./start";

export const mysqldActionHandlers: { readonly [Name in MysqldActionName]: MysqldActionHandler<Name> } = {
  startMysqld,
  stopReceiver: stopReplicationReceiver,
  readReceived: readReceivedGtids,
  classify: classifyTransactions,
  commitEmpty: commitEmptyTransactions,
  fence: fenceMysqld,
  closeAhead: closeSwitchoverTargetToClients,
  drain: drainRelayLog,
  arm: armSemiSyncPrimary,
  barrier: commitTermBarrier,
  open: openPrimaryToClients,
  quiesce: quiescePrimary,
  follow: followPrimary,
  rewind: rewindCrashedPrimary,
  recoverData: recoverDataAfterPowerLoss,
  clone: cloneFromDonor,
  mark: commitMarkerTransaction,
  setAcks: setRequiredAcknowledgements,
  exclude: excludeMemberFromReplication,
  admit: readmitMemberToReplication,
};
