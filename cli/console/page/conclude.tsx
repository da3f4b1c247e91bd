/**
 * Forms that cancel an operation, or accept or revert a restore. Like all forms, they start with a dry run.
 */
import type { JSX } from "preact";
import { linkTo, type Route } from "./routes";
import { TaskPage } from "./task";

export const CONCLUSIONS = {
  cancel: {
    title: "Cancel",
    verb: "Cancel it",
    about: "What it has done so far stays, or is put back: its record says which.",
  },
  accept: {
    title: "Accept the restored data",
    verb: "Delete the data from before",
    about: "The restored data stay. Those from before the restore are deleted, and nobody can go back.",
  },
  revert: {
    title: "Go back to the data from before",
    verb: "Go back",
    about: "The data from before the restore are used again. What was written since the restore is lost.",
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
