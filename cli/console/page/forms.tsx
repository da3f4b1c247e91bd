/** Forms that act on an existing cluster. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { withDefaults } from "../../../api/kinds/mysqlcluster";
import { optionLines } from "../model/change";
import type { ClusterFacts } from "../model/wire";
import { Choose, Text, type Fields } from "./fields";
import { Main, Trouble, Waiting } from "./parts";
import { clusterLink, type Route } from "./routes";
import { query, useLook } from "./server";
import { Restore } from "./restore";
import { TaskPage, wishFor } from "./task";

export interface About {
  readonly facts: ClusterFacts;
  readonly route: Route;
}

const FORMS: Readonly<Record<string, (about: About) => JSX.Element>> = {
  change: Change,
  switchover: Switchover,
  backup: Backup,
  restore: Restore,
};

export const isForm = (task: string): boolean => task in FORMS;

/**
 * Keeps the cluster as it was when the form was opened, so that values do not change while the user types.
 */
export function Form({ route }: { readonly route: Route }): JSX.Element {
  const { namespace, name, task } = route;
  const { data, error } = useLook<ClusterFacts>(`cluster?${query({ namespace, name })}`, 60_000);
  const [facts, setFacts] = useState<ClusterFacts>();
  if (data && !facts) setFacts(data);
  const Shown = FORMS[task];
  if (facts && Shown) return <Shown facts={facts} route={route} />;
  return (
    <Main>
      <Trouble error={error} />
      {!error && <Waiting />}
    </Main>
  );
}

function Switchover({ facts: { cluster } }: About): JSX.Element {
  const { members = [], primary } = cluster.status ?? {};
  const replicas = members.filter(({ role }) => role === "replica");
  return (
    <TaskPage
      {...{ title: "Switch over", verb: "Switch over", back: clusterLink(cluster) }}
      about={`Promotes a replica to replace ${primary ?? "the primary"}. Writes pause briefly, and no commits are lost.`}
      wish={wishFor(cluster, "switchover")}
    >
      {(filled) => (
        <Choose
          {...{ ...filled, name: "to", label: "New primary" }}
          choices={[
            { value: "", label: "The most up-to-date replica" },
            ...replicas.map(({ name, lag, node }) => ({
              value: name,
              label: name,
              hint: [lag && `${lag} behind`, node].filter(Boolean).join(", "),
            })),
          ]}
        />
      )}
    </TaskPage>
  );
}

function Backup({ facts: { cluster } }: About): JSX.Element {
  const stores = cluster.spec.backup?.stores ?? [];
  return (
    <TaskPage
      {...{ title: "Back up", verb: "Back up now", back: clusterLink(cluster) }}
      about="The backup is taken from a replica while applications keep running."
      wish={wishFor(cluster, "backup")}
    >
      {(filled) => (
        <>
          <Choose
            {...{ ...filled, name: "method", label: "Method" }}
            choices={[
              {
                value: "",
                label: "Physical backup",
                hint: "fast, includes all databases, supports point-in-time recovery",
              },
              {
                value: "dump",
                label: "Logical backup (dump)",
                hint: "SQL statements that any MySQL server can load",
              },
              {
                value: "snapshot",
                label: "Volume snapshot",
                hint: "needs a CSI driver that supports snapshots",
              },
            ]}
          />
          {filled.fields["method"] === "dump" && (
            <Text
              {...{
                ...filled,
                name: "databases",
                label: "Databases",
                hint: "Leave empty for all databases.",
              }}
            />
          )}
          {stores.length > 1 && (
            <Choose
              {...{ ...filled, name: "store", label: "Store" }}
              choices={stores.map(({ name }, at) => ({ value: at === 0 ? "" : name, label: name }))}
            />
          )}
          <Text
            {...{ ...filled, name: "expires", label: "Expires after", placeholder: "30d" }}
            hint="Leave empty to keep the backup until you delete it."
          />
        </>
      )}
    </TaskPage>
  );
}

function Change({ facts: { cluster } }: About): JSX.Element {
  const { instances, storage, resources, config } = withDefaults(cluster.spec);
  const first: Fields = {
    instances: String(instances),
    storage: String(storage.size),
    memory: String(resources.requests.memory),
    cpu: String(resources.requests.cpu),
    config: optionLines(config),
  };
  const changed = (fields: Fields): Fields => {
    const own = Object.entries(fields).filter(([name, value]) => value.trim() !== first[name]?.trim());
    return { ...Object.fromEntries(own), configBefore: first["config"] ?? "" };
  };
  return (
    <TaskPage
      {...{ title: "Edit cluster", verb: "Apply the change", back: clusterLink(cluster), first }}
      about="Only the fields that you change are submitted. If the cluster's manifest is in Git, update it there too."
      wish={(fields) => wishFor(cluster, "change")(changed(fields))}
      next={() => clusterLink(cluster)}
    >
      {(filled) => (
        <>
          <Text
            {...{ ...filled, name: "instances", label: "Instances" }}
            hint="Each instance holds all the data. Three instances tolerate the loss of one."
          />
          <Text
            {...{ ...filled, name: "storage", label: "Volume size per instance" }}
            hint="Volumes can grow but cannot shrink."
          />
          <Text {...{ ...filled, name: "memory", label: "Memory per instance" }} />
          <Text {...{ ...filled, name: "cpu", label: "CPU per instance" }} />
          <Text
            {...{ ...filled, name: "config", label: "MySQL options", lines: 5 }}
            hint="One option per line, for example max_connections = 800."
          />
        </>
      )}
    </TaskPage>
  );
}
