/**
 * How admission passes the verdict of a SubjectAccessReview to the controller: in an annotation, signed with a
 * key that only those two hold. An annotation alone proves nothing, since it may have been stored while no
 * webhook guarded it (docs/adr/0042-cross-namespace-access.md).
 */
import { createHmac, timingSafeEqual } from "node:crypto";
import type { AccessApproval } from "../kinds/access";
import { ANNOTATION } from "../kinds/labels";

/** Returns the current key. It is read on each use because it is renewed while the process runs. */
export type ApprovalKeyProvider = () => string;

interface ApprovalHolder {
  readonly metadata: {
    readonly name: string;
    readonly generateName?: string;
    readonly namespace: string;
    readonly annotations?: Readonly<Record<string, string>>;
  };
}

/** The API server generates names after the mutating webhook, so the prefix stands for such a name. */
function computeSignature({ metadata }: ApprovalHolder, payload: string, key: ApprovalKeyProvider): Buffer {
  const { namespace, name, generateName = name } = metadata;
  const signed = JSON.stringify([ANNOTATION.approval, namespace, generateName, payload]);
  return createHmac("sha256", key()).update(signed).digest();
}

export function signApprovals(
  holder: ApprovalHolder,
  approvals: readonly AccessApproval[],
  key: ApprovalKeyProvider,
): string {
  const payload = JSON.stringify(approvals);
  return `${computeSignature(holder, payload, key).toString("hex")} ${payload}`;
}

/** Returns no approvals unless admission signed the annotation for this object. */
export function readSignedApprovals(
  holder: ApprovalHolder,
  key: ApprovalKeyProvider | undefined,
): readonly AccessApproval[] {
  const text = holder.metadata.annotations?.[ANNOTATION.approval] ?? "";
  const [, signature, payload = ""] = /^([0-9a-f]{64}) (.+)$/s.exec(text) ?? [];
  if (signature === undefined || key === undefined) return [];
  const isAuthentic = timingSafeEqual(Buffer.from(signature, "hex"), computeSignature(holder, payload, key));
  return isAuthentic ? (JSON.parse(payload) as AccessApproval[]) : [];
}
