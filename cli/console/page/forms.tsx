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
  const { told, why } = useLook<ClusterFacts>(`cluster?${query({ namespace, name })}`, 60_000);
  const [facts, setFacts] = useState<ClusterFacts>();
  if (told && !facts) setFacts(told);
  const Shown = FORMS[task];
  if (facts && Shown) return <Shown facts={facts} route={route} />;
  return (
    <Main>
      <Trouble why={why} />
      {!why && <Waiting />}
    </Main>
  );
}

function Switchover({ facts: { cluster } }: About): JSX.Element {
  const { members = [], primary } = cluster.status ?? {};
  const replicas = members.filter(({ role }) => role === "replica");
  return (
    <TaskPage
      {...{ title: "Switch over", verb: "Switch over", back: clusterLink(cluster) }}
      about={`${primary ?? "The primary"} hands over to another member. Clients wait for a moment, and lose no commit.`}
      wish={wishFor(cluster, "switchover")}
    >
      {(filled) => (
        <Choose
          {...{ ...filled, name: "to", label: "Next primary" }}
          choices={[
            { value: "", label: "The one furthest ahead" },
            ...replicas.map(({ name, lag, node }) => ({
              ...{ value: name, label: name },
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
      about="A backup is read from a replica while applications go on."
      wish={wishFor(cluster, "backup")}
    >
      {(filled) => (
        <>
          <Choose
            {...{ ...filled, name: "method", label: "How" }}
            choices={[
              {
                value: "",
                label: "A copy of the files",
                hint: "fast, of everything; any later moment can be reached",
              },
              { value: "dump", label: "A dump", hint: "SQL statements, for any MySQL" },
              {
                value: "snapshot",
                label: "A volume snapshot",
                hint: "needs a CSI driver that supports snapshots",
              },
            ]}
          />
          {filled.fields["method"] === "dump" && (
            <Text {...{ ...filled, name: "databases", label: "Databases", hint: "All when left empty." }} />
          )}
          {stores.length > 1 && (
            <Choose
              {...{ ...filled, name: "store", label: "Store" }}
              choices={stores.map(({ name }, at) => ({ value: at === 0 ? "" : name, label: name }))}
            />
          )}
          <Text
            {...{ ...filled, name: "expires", label: "Delete it after", placeholder: "30d" }}
            hint="Kept until somebody deletes it when left empty."
          />
        </>
      )}
    </TaskPage>
  );
}

function Change({ facts: { cluster } }: About): JSX.Element {
  const { instances, storage, resources, config } = withDefaults(cluster.spec);
  const first: Fields = {
    ...{ instances: String(instances), storage: String(storage.size) },
    ...{ memory: String(resources.requests.memory), cpu: String(resources.requests.cpu) },
    config: optionLines(config),
  };
  const changed = (fields: Fields): Fields => {
    const own = Object.entries(fields).filter(([name, value]) => value.trim() !== first[name]?.trim());
    return { ...Object.fromEntries(own), configBefore: first["config"] ?? "" };
  };
  return (
    <TaskPage
      {...{ title: "Change", verb: "Apply the change", back: clusterLink(cluster), first }}
      about="Only what you change here is sent. If the cluster's manifest is in git, change it there as well."
      wish={(fields) => wishFor(cluster, "change")(changed(fields))}
      next={() => clusterLink(cluster)}
    >
      {(filled) => (
        <>
          <Text
            {...{ ...filled, name: "instances", label: "Instances" }}
            hint="Each has all data. Three survive the loss of one."
          />
          <Text
            {...{ ...filled, name: "storage", label: "Volume of each" }}
            hint="It can grow, and never shrink."
          />
          <Text {...{ ...filled, name: "memory", label: "Memory of each" }} />
          <Text {...{ ...filled, name: "cpu", label: "Processors of each" }} />
          <Text
            {...{ ...filled, name: "config", label: "Options of MySQL", lines: 5 }}
            hint="One a line, as max_connections = 800."
          />
        </>
      )}
    </TaskPage>
  );
}
