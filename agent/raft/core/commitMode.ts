/**
 * Switches online between commits that wait for replicas (`topology: raft`) and commits that do not
 * (`async`). See protocol.md, Asynchronous clusters. The mode is part of the configuration, so every leader
 * uses the same mode, whichever intent it has received.
 */
import {
  finishConfigChange,
  enterChangeStage,
  advanceChange,
  abandonConfigChange,
  countMarkerHolders,
  installConfiguration,
  writeChangeMarker,
  raiseRequiredAcks,
} from "./changeSteps";
import { isMemberResponsive, computeLosslessAcks } from "./eligibleMembers";
import { countMissingGtids } from "./logComparison";
import { chainSteps, listDataVoters, persistState, withoutActions } from "./state";
import type {
  ConfigurationChange,
  RaftConfiguration,
  RaftStepInput,
  MemberId,
  RaftState,
  RaftStepResult,
} from "./types";
import { CHANGE_STAGE } from "./basicTypes";

/** Commits are blocked while semi-sync is being enabled. */
const ENABLE_SEMI_SYNC_TIMEOUT_MS = 1_500;
/** A replica that is further behind would block writers for longer than the timeout. */
const MAX_MISSING_TRANSACTIONS = 10_000;

/**
 * Returns an open leader's next step, or undefined if the mode matches the intent or cannot be changed yet.
 */
export function reconcileCommitMode(state: RaftState, input: RaftStepInput): RaftStepResult | undefined {
  const { role, intent, durable } = state;
  const { config } = durable;
  if (role.role !== "leader" || config === undefined) return undefined;
  const isWantedLossy = intent?.lossy !== undefined;
  if (isWantedLossy === (config.lossy === true)) return undefined;
  if (isWantedLossy) {
    // The flag must be on disk before the first commit that only this member has.
    return chainSteps(persistState(state, { wasAsyncLeader: true }), (current) =>
      installConfiguration(current, { ...config, version: config.version + 1, lossy: true, k: 0 }, input),
    );
  }
  if (computeLosslessAcks(config) === 0) return installSemiSyncConfig(state, config, input);
  const { now: stageStartedAt } = input;
  const change: ConfigurationChange = {
    kind: "enableSemiSync",
    member: durable.memberId,
    stage: CHANGE_STAGE.raisingAcks,
    stageStartedAt,
  };
  return canEnableSemiSync(state, config, stageStartedAt) ? enterChangeStage(state, change) : undefined;
}

/** Checks whether commits would be acknowledged promptly if they started to wait now. */
function canEnableSemiSync(state: RaftState, config: RaftConfiguration, now: number): boolean {
  const { role, durable, received } = state;
  if (role.role !== "leader") return false;
  const follows = (id: MemberId): boolean => {
    const peer = role.peers[id];
    if (peer?.receivingTerm !== durable.term || !isMemberResponsive(state, id, now)) return false;
    return countMissingGtids(received, peer.received) <= MAX_MISSING_TRANSACTIONS;
  };
  return listOtherDataVoters(state, config).filter(follows).length >= computeLosslessAcks(config);
}

const listOtherDataVoters = ({ durable }: RaftState, config: RaftConfiguration): readonly MemberId[] =>
  listDataVoters(config).filter((id) => id !== durable.memberId);

/**
 * First commits start to wait. Then enough replicas must have a marker, and therefore every earlier commit.
 * Only then does the configuration guarantee durability.
 */
export function continueEnablingSemiSync(
  state: RaftState,
  change: ConfigurationChange,
  input: RaftStepInput,
): RaftStepResult {
  const { role, durable, intent } = state;
  const { config } = durable;
  if (role.role !== "leader" || config === undefined || change.stage === CHANGE_STAGE.persistingConfig)
    return finishConfigChange(state);
  if (intent?.lossy !== undefined || input.now - change.stageStartedAt >= ENABLE_SEMI_SYNC_TIMEOUT_MS)
    return abandonConfigChange(state, input);
  const requiredAcks = computeLosslessAcks(config);
  if (role.requiredAcks !== requiredAcks)
    return raiseRequiredAcks(state, role, { change, requiredAcks }, input);
  if (change.stage === CHANGE_STAGE.raisingAcks)
    return advanceChange(state, { ...change, marker: undefined }, CHANGE_STAGE.awaitingMarker, input);
  if (change.marker === undefined) return writeChangeMarker(state, change, input);
  return countMarkerHolders(state, change, listOtherDataVoters(state, config)) < requiredAcks
    ? withoutActions(state)
    : chainSteps(installSemiSyncConfig(state, config, input), (current) =>
        advanceChange(current, change, CHANGE_STAGE.persistingConfig, input),
      );
}

const installSemiSyncConfig = (
  state: RaftState,
  config: RaftConfiguration,
  input: RaftStepInput,
): RaftStepResult =>
  chainSteps(persistState(state, { wasAsyncLeader: undefined }), (current) =>
    installConfiguration(
      current,
      { ...config, version: config.version + 1, lossy: undefined, k: computeLosslessAcks(config) },
      input,
    ),
  );
