/** Exchanges the archiver's state and the controller's holds through the annotations of the archiver's pod. */
import { parseArchiveHolds } from "../../api/wire/archiveHolds";
import { ARCHIVE_ANNOTATION } from "../../api/wire/archiveState";
import { createPodAnnotationWriter } from "../job/progress";
import type { ArchiverDependencies } from "./archiver";

export function createArchiveStateReporter(
  env: Readonly<Record<string, string | undefined>>,
): ArchiverDependencies["reportState"] {
  const annotatePod = createPodAnnotationWriter(env, ARCHIVE_ANNOTATION);
  let lastProblem: string | undefined;
  return async (state) => {
    const { at, problem, pruneRequest: request } = state;
    if (problem !== lastProblem) console.error(`${at} ${problem ?? "binary log archiving has resumed"}`);
    lastProblem = problem;
    const annotations = await annotatePod(state);
    if (annotations !== undefined) return parseArchiveHolds(annotations);
    // Outside a pod, no controller runs restores.
    return request === undefined ? undefined : { request, at, paths: [] };
  };
}
