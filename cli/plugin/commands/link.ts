import { dump } from "js-yaml";
import { resourceNames } from "../../../api/kinds/names";
import { deriveLinkLogin, deriveLoginKey } from "../../../api/mysql/linkAccount";
import type { Secret } from "../../../lib/kube/objects";
import { resolveClusterArgument } from "../framework/clusters";
import { CliError } from "../framework/errors";
import { defineCommand } from "../framework/command";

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

const SECRETS = {
  system: resourceNames.systemSecret,
  app: resourceNames.appSecret,
  root: resourceNames.rootSecret,
};

export const linkCommand = defineCommand({
  name: "link",
  help: "Print the Secret that a replica cluster in another Kubernetes cluster needs",
  args: [{ name: "CLUSTER", optional: true }],
  flags: {
    name: { type: "string", valueName: "NAME", defaultText: "CLUSTER-site", help: "Name of the Secret." },
    restricted: {
      type: "boolean",
      help: "Has no effect: the Secret always has the restricted link account.",
    },
  },
  examples: `
# Copy the replication credentials of shop from the context east to the context west
kubectl porpoise link shop --context=east --name=east | kubectl apply --context=west -f -`,
  async run(call) {
    const { metadata, status } = await resolveClusterArgument(call, call.args[0]);
    const { name: clusterName, namespace } = metadata;
    if (status?.linkAccount === undefined)
      throw new CliError(`${clusterName} has no link account yet. Try again when the cluster is ready.`);
    const { api } = await call.connect();
    const found = new Map<string, Secret | undefined>();
    for (const [source, getSecretName] of Object.entries(SECRETS)) {
      const ref = { apiVersion: "v1", kind: "Secret", namespace, name: getSecretName(clusterName) };
      found.set(source, await api.get<Secret>(ref));
    }
    const data = Object.entries(KEYS).flatMap(([key, [source, sourceKey]]): [string, string][] => {
      const value = found.get(source)?.data?.[sourceKey];
      if (value === undefined)
        throw new CliError(
          `Secret ${SECRETS[source](clusterName)} has no key ${sourceKey} yet. Try again when the cluster is ready.`,
        );
      if (key !== "password") return [[key, value]];
      const password = Buffer.from(value, "base64").toString();
      // The members' own password stays here, because their account can pass a fence (offline_mode).
      return [
        ["link-password", btoa(deriveLinkLogin(password).password)],
        ["login-key", btoa(deriveLoginKey(password) ?? "")],
      ];
    });
    const { name = `${clusterName}-site` } = call.flags;
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name }, data: Object.fromEntries(data) };
    call.output.show(secret, () => [
      `# replicaOf: { clusterId: ${status?.clusterId ?? "…"}, secretName: ${name}, endpoints: [{ host: … }] }`,
      ...dump(secret, { lineWidth: -1 }).trimEnd().split("\n"),
    ]);
  },
});
