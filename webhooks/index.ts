/**
 * Connects a kind's admission rules to Pepr. Requests for subresources never reach the webhooks, so the rules
 * for /scale are CEL expressions in the CRD.
 */
import type { Capability, PeprMutateRequest, PeprValidateRequest, a } from "pepr";
import type { ApiObject, ClusterRef } from "../api/kinds/object";
import { KINDS, type PorpoiseKindName } from "../kinds";
import { safely, type Answer } from "./answer";
import type { Admission } from "./common/admission";
import { limitedReader, type Source } from "./common/reader";

const nobody = () => Promise.reject(new Error("the Kubernetes client is not configured yet"));
/** The source from which admission rules read other objects. `startModule` connects it to the API server. */
export const facts: { source: Source } = { source: { get: nobody, list: nobody } };

type Request = PeprValidateRequest<a.GenericKind>;

/** Registers the mutating and validating webhooks of one kind with a Pepr capability. */
export function bindAdmission({ When }: Capability, kind: PorpoiseKindName, rules: Admission): void {
  const model = KINDS[kind];
  const mutated = rules.guardsMetadata ? When(model).IsCreatedOrUpdated() : When(model).IsCreated();
  mutated.Mutate(setDefaults(rules));
  When(model).IsCreatedOrUpdated().Validate(reviewRequest(rules));
  When(model).IsDeleted().Validate(reviewDeletion(rules));
}

/** The handler sets the finalizer, the cluster label and the annotations that only admission may write. */
export function setDefaults({
  defaults,
  annotate,
}: Admission): (request: PeprMutateRequest<a.GenericKind>) => Promise<void> {
  return async (request) => {
    const metadata = (request.Raw.metadata ??= {});
    const object = request.Raw as unknown as ApiObject<string, ClusterRef>;
    const previous = previousOf(request);
    const who = request.Request.userInfo.username ?? "";
    const wanted = defaults(object, { user: who, ...(previous && { previous }) });
    if (wanted.finalizers !== undefined) metadata.finalizers = [...wanted.finalizers];
    if (wanted.labels !== undefined) metadata.labels = { ...wanted.labels };
    if (wanted.annotations !== undefined) metadata.annotations = { ...wanted.annotations };
    if (annotate)
      metadata.annotations = await annotate(
        object,
        previous,
        request.Request.userInfo,
        limitedReader(facts.source),
      );
  };
}

/** The handler denies an invalid object, or allows it and returns the plan as warnings. */
export function reviewRequest({ review }: Admission): (request: Request) => ReturnType<typeof respond> {
  return async (request) => {
    const next = request.Raw as unknown as ApiObject;
    const { dryRun } = request.Request;
    const judge = () => review(next, previousOf(request), limitedReader(facts.source), dryRun === true);
    return respond(request, await safely(judge));
  };
}

/** The handler denies the deletion of a protected object. */
export function reviewDeletion({
  reviewDeletion: review,
}: Admission): (request: Request) => ReturnType<typeof respond> {
  return async (request) =>
    respond(
      request,
      await safely(() => review(request.Raw as unknown as ApiObject, limitedReader(facts.source))),
    );
}

/** On creation, the API server sends `oldObject: null`, although Pepr's type does not allow null. */
function previousOf(request: { readonly OldResource?: unknown }): ApiObject | undefined {
  return (request.OldResource ?? undefined) as ApiObject | undefined;
}

type Response = ReturnType<Request["Approve"]>;

async function respond(request: Request, answer: Answer): Promise<Response> {
  return answer.allowed
    ? request.Approve(answer.warnings)
    : request.Deny(answer.message, answer.code, answer.warnings);
}
