/**
 * Display texts for the steps of a MySQLOperation. The names in `status.steps` cannot change, because a
 * controller resumes running operations from them after an upgrade.
 */

const STEP_TEXTS = new Map([
  ["ask for the writes", "Requesting a switchover from the source cluster"],
  ["ask what may be lost", "Assessing possible data loss"],
  ["compare", "Comparing tables"],
  ["cut over", "Cutting over from the source"],
  ["depose the other, and take the writes", "Demoting the source and promoting this cluster"],
  ["elect a primary", "Electing a primary"],
  ["go on alone", "Recovering from quorum loss"],
  ["hand over", "Switching over"],
  ["instances serve", "Starting the instances"],
  ["look for what is gone", "Checking for removed features"],
  ["move spec.replicaOf", "Moving spec.replicaOf to the source cluster"],
  ["open", "Opening the new primary for writes"],
  ["pods go", "Stopping the instances"],
  ["put spec.config back", "Reverting spec.config"],
  ["put spec.version back", "Reverting spec.version"],
  ["restart for the rest", "Restarting instances to apply static options"],
  ["restart the others", "Restarting the remaining instances"],
  ["run the primary on the new version", "Upgrading the primary"],
  ["set what goes online", "Applying dynamic options"],
  ["switchover", "Switching over"],
  ["take the writes", "Promoting this cluster"],
]);

/** Replacements for the first word of names such as "restart shop-1". */
const VERB_TEXTS = new Map([
  ["clone", "Cloning data to"],
  ["empty", "Deleting the volume of"],
  ["fence", "Fencing"],
  ["remove", "Removing the vote of"],
  ["replace", "Rotating"],
  ["restart", "Restarting"],
  ["restore", "Restoring a backup to"],
  ["set", "Setting"],
  ["start", "Starting"],
  ["verify", "Verifying"],
]);

/** Returns the progress text for a stored step name. An unknown name is returned unchanged. */
export function describeOperationStep(name: string): string {
  return STEP_TEXTS.get(name) ?? name.replace(/^\S+/, (verb) => VERB_TEXTS.get(verb) ?? verb);
}
