/** The progress that a backup or restore Job writes to an annotation on its pod. */
import { custom } from "valibot";
import {
  objectSchema,
  maybe,
  mustBeMessage,
  truncatedStringSchema,
  openEnumSchema,
  type InferMessage,
} from "./schema";

export const JOB_PROGRESS_ANNOTATION = "porpoise.dev/progress";

const amount = custom<number>(
  (value) => Number.isFinite(value) && Number(value) >= 0,
  mustBeMessage("a number, 0 or more"),
);

/** Anyone who can modify the pod can write this annotation, so it is validated. */
export const JOB_PROGRESS_SCHEMA = objectSchema({
  phase: openEnumSchema<
    "starting" | "copying" | "checking" | "storing" | "fetching" | "loading" | "replaying"
  >(),
  bytes: amount,
  totalBytes: amount,
  bytesPerSecond: amount,
  /** The current item, such as "table 3 of 17, shop.orders". */
  part: maybe(truncatedStringSchema(160)),
  /** Why a request to the store is being retried, such as "no response". */
  storeProblem: maybe(truncatedStringSchema(40)),
  /** When the Job last made progress, in milliseconds since the epoch. */
  advancedAtMs: maybe(amount),
});
export type JobProgress = InferMessage<typeof JOB_PROGRESS_SCHEMA>;
