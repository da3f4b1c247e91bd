/** The form for a new cluster. It has the same fields as the prompts of `kubectl porpoise create`. */
import type { JSX } from "preact";
import { CREATE_CLUSTER_PROMPTS } from "../../plugin/create/cluster";
import type { ClusterListResponse } from "../model/wire";
import { TextField } from "./fields";
import { MainContent, LoadingIndicator } from "./components";
import { usePolling } from "./client";
import { ActionFormPage } from "./actionForm";

export function CreateClusterForm(): JSX.Element {
  const { data, error } = usePolling<ClusterListResponse>("overview", 60_000);
  if (!data && !error)
    return (
      <MainContent>
        <LoadingIndicator />
      </MainContent>
    );
  const questions = Object.entries(CREATE_CLUSTER_PROMPTS);
  const defaults = questions.map(([name, { defaultValue }]) => [name, defaultValue]);
  return (
    <ActionFormPage
      {...{ title: "New cluster", submitLabel: "Create", backLink: "#/" }}
      description="The defaults create a highly available cluster. You can scale it later."
      initialValues={{
        ...(Object.fromEntries(defaults) as Record<string, string>),
        namespace: data?.defaultNamespace ?? "default",
      }}
      buildRequest={({ name = "", namespace = "", ...fields }) => ({
        action: "create",
        namespace,
        name,
        fields,
      })}
    >
      {(form) => (
        <>
          <TextField {...{ ...form, name: "namespace", label: "Namespace" }} />
          {questions.map(([name, { label }]) => (
            <TextField key={name} {...{ ...form, name, label }} />
          ))}
          <TextField
            {...{ ...form, name: "storageClass", label: "Storage class" }}
            hint="Leave empty to use the default StorageClass."
          />
        </>
      )}
    </ActionFormPage>
  );
}
