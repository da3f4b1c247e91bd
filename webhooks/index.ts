/**
 * Connects a kind's admission rules to Pepr. Requests for /scale reach the webhooks only for the production
 * policy, so their other rules are CEL expressions in the CRD.
 */
import { a, type Capability, type PeprMutateRequest, type PeprValidateRequest } from "pepr";
import type { PorpoiseResource, ClusterRef } from "../api/kinds/object";
import { PEPR_KIND_CLASSES, type PorpoiseKindName } from "../kinds";
import { runAdmissionReview, type AdmissionDecision } from "./decision";
import type { AdmissionHandlers } from "./common/admission";
import { createReaderWithDeadline, type AdmissionDataSource } from "./common/reader";
import { reviewScalePolicy, type Scale } from "./policy/review";

const rejectLookup = () => Promise.reject(new Error("the Kubernetes client is not configured yet"));
/** The source from which admission rules read other objects. `startModule` connects it to the API server. */
export const admissionLookups: { source: AdmissionDataSource } = {
  source: { get: rejectLookup, list: rejectLookup },
};

type Request = PeprValidateRequest<a.GenericKind>;

/** Registers the mutating and validating webhooks of one kind with a Pepr capability. */
export function bindAdmission({ When }: Capability, kind: PorpoiseKindName, rules: AdmissionHandlers): void {
  const model = PEPR_KIND_CLASSES[kind];
  const mutated = rules.guardsMetadata ? When(model).IsCreatedOrUpdated() : When(model).IsCreated();
  mutated.Mutate(createMutationHandler(rules));
  When(model).IsCreatedOrUpdated().Validate(createValidationHandler(rules));
  When(model).IsDeleted().Validate(createDeletionHandler(rules));
}

/**
 * Registers the webhook for `kubectl scale`. Pepr uses a binding's group both in the webhook's rule, which it
 * generates during the build, and to filter requests. For this subresource, the two groups differ.
 */
export function bindClusterScaleAdmission({ When }: Capability, isBuild: boolean): void {
  const group = isBuild ? "porpoise.dev" : "autoscaling";
  When(a.GenericKind, { group, version: "v1", kind: "Scale", plural: "mysqlclusters/scale" })
    .IsUpdated()
    .Validate(async (request) => {
      const [next, previous] = [request.Raw, request.OldResource] as unknown as [Scale, Scale];
      const reader = createReaderWithDeadline(admissionLookups.source);
      return respond(request, await runAdmissionReview(() => reviewScalePolicy(next, previous, reader)));
    });
}

/** The handler sets the finalizer, the cluster label and the annotations that only admission may write. */
export function createMutationHandler({
  buildDefaults,
  annotate,
}: AdmissionHandlers): (request: PeprMutateRequest<a.GenericKind>) => Promise<void> {
  return async (request) => {
    const metadata = (request.Raw.metadata ??= {});
    const object = request.Raw as unknown as PorpoiseResource<string, ClusterRef>;
    const previous = getPreviousObject(request);
    const username = request.Request.userInfo.username ?? "";
    const desired = buildDefaults(object, { user: username, ...(previous && { previous }) });
    if (desired.finalizers !== undefined) metadata.finalizers = [...desired.finalizers];
    if (desired.labels !== undefined) metadata.labels = { ...desired.labels };
    if (desired.annotations !== undefined) metadata.annotations = { ...desired.annotations };
    if (annotate)
      metadata.annotations = await annotate(
        object,
        previous,
        request.Request.userInfo,
        createReaderWithDeadline(admissionLookups.source),
      );
  };
}

/** The handler denies an invalid object, or allows it and returns the plan as warnings. */
export function createValidationHandler({
  review,
}: AdmissionHandlers): (request: Request) => ReturnType<typeof respond> {
  return async (request) => {
    const next = request.Raw as unknown as PorpoiseResource;
    const { dryRun } = request.Request;
    const validate = () =>
      review(
        next,
        getPreviousObject(request),
        createReaderWithDeadline(admissionLookups.source),
        dryRun === true,
      );
    return respond(request, await runAdmissionReview(validate));
  };
}

/** The handler denies the deletion of a protected object. */
export function createDeletionHandler({
  reviewDeletion: review,
}: AdmissionHandlers): (request: Request) => ReturnType<typeof respond> {
  return async (request) =>
    respond(
      request,
      await runAdmissionReview(() =>
        review(
          request.Raw as unknown as PorpoiseResource,
          createReaderWithDeadline(admissionLookups.source),
          request.Request.userInfo.username,
        ),
      ),
    );
}

/** On creation, the API server sends `oldObject: null`, although Pepr's type does not allow null. */
function getPreviousObject(request: { readonly OldResource?: unknown }): PorpoiseResource | undefined {
  return (request.OldResource ?? undefined) as PorpoiseResource | undefined;
}

type Response = ReturnType<Request["Approve"]>;

async function respond(request: Request, decision: AdmissionDecision): Promise<Response> {
  return decision.allowed
    ? request.Approve(decision.warnings)
    : request.Deny(decision.message, decision.code, decision.warnings);
}
