import { dump } from "js-yaml";
import { names } from "../../../api/kinds/names";
import { linkLogin } from "../../../api/mysql/linkAccount";
import type { Secret } from "../../../kube/objects";
import { clusterNamed } from "../frame/clusters";
import { EXIT, Failure } from "../frame/failure";
import { verb } from "../frame/verb";

/** Maps each key of the Secret for `replicaOf.secretName` to its source Secret and key. */
const KEYS = {
  username: ["system", "repl-username"],
  password: ["system", "repl-password"],
  "agent-username": ["system", "username"],
  "ca.crt": ["app", "ca.crt"],
  "app-username": ["app", "username"],
  "app-password": ["app", "password"],
  "app-database": ["app", "database"],
  "root-username": ["root", "username"],
  "root-password": ["root", "password"],
} as const;

const SECRETS = { system: names.systemSecret, app: names.appSecret, root: names.rootSecret };

export const link = verb({
  name: "link",
  help: "Print the Secret that a replica cluster in another Kubernetes cluster needs",
  words: [{ name: "CLUSTER", optional: true }],
  switches: {
    name: { type: "string", value: "NAME", defaultText: "CLUSTER-site", help: "Name of the Secret." },
    restricted: {
      type: "boolean",
      help: "Use the restricted link account instead of the members' replication account. Both sites need Porpoise 0.4.0 or later.",
    },
  },
  examples: `
# Copy the replication credentials of shop from the context east to the context west
kubectl porpoise link shop --context=east --name=east | kubectl apply --context=west -f -`,
  async run(call) {
    const { metadata, status } = await clusterNamed(call, call.words[0]);
    const { name: c, namespace } = metadata;
    const { restricted = false } = call.switches;
    if (restricted && status?.linkAccount === undefined)
      throw new Failure(
        `${c} has no link account yet. Update its agents with spec.update.agent: now.`,
        EXIT.failed,
      );
    const { api } = await call.connect();
    const found = new Map<string, Secret | undefined>();
    for (const [whose, of] of Object.entries(SECRETS))
      found.set(whose, await api.get<Secret>({ apiVersion: "v1", kind: "Secret", namespace, name: of(c) }));
    const data = Object.entries(KEYS).map(([key, [whose, own]]) => {
      const value = found.get(whose)?.data?.[own];
      if (value === undefined)
        throw new Failure(
          `Secret ${SECRETS[whose](c)} has no key ${own} yet. Try again when the cluster is ready.`,
          EXIT.failed,
        );
      if (!restricted || key !== "password") return [key, value] as const;
      // An earlier release waits for the missing key instead of replicating the members' own account.
      return ["link-password", btoa(linkLogin(Buffer.from(value, "base64").toString()).password)] as const;
    });
    const { name = `${c}-site` } = call.switches;
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name }, data: Object.fromEntries(data) };
    call.output.show(secret, () => [
      `# replicaOf: { clusterId: ${status?.clusterId ?? "…"}, secretName: ${name}, endpoints: [{ host: … }] }`,
      ...dump(secret, { lineWidth: -1 }).trimEnd().split("\n"),
    ]);
  },
});
