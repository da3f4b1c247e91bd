/** The form for a new cluster. It has the same fields as the prompts of `kubectl porpoise create`. */
import type { JSX } from "preact";
import { QUESTIONS, type Question } from "../../plugin/create/cluster";
import type { Overview } from "../model/wire";
import { Text } from "./fields";
import { Main, Waiting } from "./parts";
import { useLook } from "./server";
import { TaskPage } from "./task";

export function Create(): JSX.Element {
  const { data, error } = useLook<Overview>("overview", 60_000);
  if (!data && !error)
    return (
      <Main>
        <Waiting />
      </Main>
    );
  const questions = Object.entries(QUESTIONS) as [Question, (typeof QUESTIONS)[Question]][];
  const standards = questions.map(([name, { defaultValue }]) => [name, defaultValue]);
  return (
    <TaskPage
      {...{ title: "New cluster", verb: "Create", back: "#/" }}
      about="The defaults create a highly available cluster. You can scale it later."
      first={{
        ...(Object.fromEntries(standards) as Record<string, string>),
        namespace: data?.home ?? "default",
      }}
      wish={({ name = "", namespace = "", ...fields }) => ({ task: "create", namespace, name, fields })}
    >
      {(filled) => (
        <>
          <Text {...{ ...filled, name: "namespace", label: "Namespace" }} />
          {questions.map(([name, { label }]) => (
            <Text key={name} {...{ ...filled, name, label }} />
          ))}
          <Text
            {...{ ...filled, name: "storageClass", label: "Storage class" }}
            hint="Leave empty to use the default StorageClass."
          />
        </>
      )}
    </TaskPage>
  );
}
