/**
 * Admission on our own kinds; the only file of webhooks/ that knows Pepr. It binds, it decides nothing.
 * Subresources never come here: what must hold for /scale is CEL in the CRD.
 */
import { Capability, type PeprMutateRequest, type PeprValidateRequest, type a } from "pepr";
import type { ApiObject, ClusterRef } from "../api/kinds/object";
import { KINDS } from "../kinds";
import { safely, type Answer } from "./answer";
import type { Admission } from "./common/admission";
import { limitedReader, type Source } from "./common/reader";
import { admission as backup } from "./mysqlbackup/admission";
import { admission as schedule } from "./mysqlbackupschedule/admission";
import { admission as store } from "./mysqlbackupstore/admission";
import { admission as cluster } from "./mysqlcluster/admission";
import { admission as database } from "./mysqldatabase/admission";
import { admission as operation } from "./mysqloperation/admission";
import { admission as readPool } from "./mysqlreadpool/admission";
import { admission as restore } from "./mysqlrestore/admission";
import { admission as user } from "./mysqluser/admission";

export { sourceOf } from "./common/source";
export { asNeighbour, knownFirst, WATCHED } from "./common/watched";
export { validateCluster } from "./mysqlcluster/validate";

export const admission = new Capability({
  name: "admission",
  description: "Defaults, denials and plan warnings of Porpoise's kinds",
});

const nobody = () => Promise.reject(new Error("nobody to ask"));
/** Whom the rules' facts are asked of; pepr.ts puts the API server here. */
export const facts: { source: Source } = { source: { get: nobody, list: nobody } };

type KindName = keyof typeof KINDS;
type Request = PeprValidateRequest<a.GenericKind>;

/** The admission of each kind. */
export const ADMISSIONS: Readonly<Record<KindName, Admission>> = {
  MySQLCluster: cluster,
  MySQLUser: user,
  MySQLDatabase: database,
  MySQLBackup: backup,
  MySQLBackupSchedule: schedule,
  MySQLBackupStore: store,
  MySQLReadPool: readPool,
  MySQLRestore: restore,
  MySQLOperation: operation,
};

for (const name of Object.keys(ADMISSIONS) as KindName[]) {
  const [model, rules] = [KINDS[name], ADMISSIONS[name]];
  const change = admission.When(model);
  (rules.guardsMetadata ? change.IsCreatedOrUpdated() : change.IsCreated()).Mutate(setDefaults(rules));
  admission.When(model).IsCreatedOrUpdated().Validate(reviewRequest(rules));
  admission.When(model).IsDeleted().Validate(reviewDeletion(rules));
}

/** Finalizer, label, and who asks for an act. */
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

/** Denials, or the plan as warnings. */
export function reviewRequest({ review }: Admission): (request: Request) => ReturnType<typeof respond> {
  return async (request) => {
    const next = request.Raw as unknown as ApiObject;
    const { dryRun } = request.Request;
    const judge = () => review(next, previousOf(request), limitedReader(facts.source), dryRun === true);
    return respond(request, await safely(judge));
  };
}

/** What is protected is not deleted. */
export function reviewDeletion({
  reviewDeletion: review,
}: Admission): (request: Request) => ReturnType<typeof respond> {
  return async (request) =>
    respond(
      request,
      await safely(() => review(request.Raw as unknown as ApiObject, limitedReader(facts.source))),
    );
}

/** The API server sends oldObject: null with a creation, whatever Pepr's type says. */
function previousOf(request: { readonly OldResource?: unknown }): ApiObject | undefined {
  return (request.OldResource ?? undefined) as ApiObject | undefined;
}

type Response = ReturnType<Request["Approve"]>;

async function respond(request: Request, answer: Answer): Promise<Response> {
  return answer.allowed
    ? request.Approve(answer.warnings)
    : request.Deny(answer.message, answer.code, answer.warnings);
}
