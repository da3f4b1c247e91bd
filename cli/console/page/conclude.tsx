/**
 * Forms that cancel an operation, or accept or revert a restore. Like all forms, they start with a dry run.
 */
import type { JSX } from "preact";
import { linkTo, type Route } from "./routes";
import { TaskPage } from "./task";

export const CONCLUSIONS = {
  cancel: {
    title: "Cancel",
    verb: "Cancel the operation",
    about: "Depending on the operation, completed steps are kept or rolled back. Its status shows which.",
  },
  accept: {
    title: "Accept the restored data",
    verb: "Accept and delete the previous data",
    about: "Keeps the restored data and deletes the data from before the restore. This cannot be undone.",
  },
  revert: {
    title: "Revert to the previous data",
    verb: "Revert the restore",
    about: "Returns to the data from before the restore. Everything written since the restore is lost.",
  },
} as const;

export type Conclusion = keyof typeof CONCLUSIONS;

export const isConclusion = (word: string | undefined): word is Conclusion =>
  word !== undefined && word in CONCLUSIONS;

export function Conclude({ route, how }: { readonly route: Route; readonly how: Conclusion }): JSX.Element {
  const { namespace, name: cluster, more } = route;
  const [kind = "", name = ""] = more;
  return (
    <TaskPage
      {...CONCLUSIONS[how]}
      back={linkTo("cluster", namespace, cluster, "act", kind, name)}
      wish={() => ({ task: how, namespace, name, fields: {} })}
      next={() => linkTo("cluster", namespace, cluster, "act", kind, name)}
    >
      {() => null}
    </TaskPage>
  );
}
