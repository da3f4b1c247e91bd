/**
 * Forms that cancel an operation, or accept or revert a restore. Like all forms, they start with a dry run.
 */
import type { JSX } from "preact";
import { buildRouteLink, type ConsoleRoute } from "./routes";
import { ActionFormPage } from "./actionForm";

export const FOLLOW_UP_FORMS = {
  cancel: {
    title: "Cancel",
    verb: "Cancel the operation",
    about: "Depending on the operation, completed steps are kept or rolled back. Its status shows which.",
  },
  accept: {
    title: "Accept the restored data",
    verb: "Accept and delete the previous data",
    about: "Keeps the restored data and deletes any data that it replaced. This cannot be undone.",
  },
  revert: {
    title: "Revert to the previous data",
    verb: "Revert the restore",
    about:
      "Drops the restored data and puts back any data that it replaced. Everything written to the restored data is lost.",
  },
} as const;

export type FollowUpAction = keyof typeof FOLLOW_UP_FORMS;

export const isFollowUpAction = (word: string | undefined): word is FollowUpAction =>
  word !== undefined && word in FOLLOW_UP_FORMS;

export function FollowUpActionForm({
  route,
  how,
}: {
  readonly route: ConsoleRoute;
  readonly how: FollowUpAction;
}): JSX.Element {
  const { namespace, name: cluster, more } = route;
  const [kind = "", name = ""] = more;
  return (
    <ActionFormPage
      {...FOLLOW_UP_FORMS[how]}
      back={buildRouteLink("cluster", namespace, cluster, "act", kind, name)}
      wish={() => ({ task: how, namespace, name, fields: {} })}
      next={() => buildRouteLink("cluster", namespace, cluster, "act", kind, name)}
    >
      {() => null}
    </ActionFormPage>
  );
}
