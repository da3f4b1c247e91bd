import { MYSQLUSER_KIND, type MySQLUser } from "../../../api/kinds/mysqluser";
import { API_VERSION, resourceNames } from "../../../api/kinds/names";
import { ACTION_FLAGS, createResourceAndWait } from "../actions/runAction";
import {
  printKubeContextOnce,
  confirmByTypingName,
  isInteractiveTerminal,
  YES_FLAG,
} from "../actions/confirm";
import { waitForCompletion } from "../actions/waitForCompletion";
import { formatKubectlDelete } from "../actions/names";
import { buildSucceededProgress } from "../actions/progress";
import { runOperation, OPERATION_FLAGS } from "../actions/operations";
import { resolveClusterArgument } from "../framework/clusters";
import { CLI_EXIT_CODES, CliError, createUsageError } from "../framework/errors";
import { defineCommand, type CommandInvocation } from "../framework/command";
import {
  formatUserTable,
  PRIVILEGE_PRESET_NAMES,
  getUserDeletionProgress,
  getUserSecretName,
  buildUserResource,
  getUserCreationProgress,
  type PrivilegePreset,
} from "../users/account";

const FLAGS = {
  on: {
    type: "string",
    valueName: "CLUSTER",
    help: "Cluster to create the user on, or to filter the list by. Optional if the namespace has only one.",
  },
  database: {
    type: "string",
    valueName: "NAME",
    multiple: true,
    help: 'For create: database to grant privileges on, or "*" for all.',
  },
  preset: {
    type: "string",
    valueName: "PRESET",
    choices: PRIVILEGE_PRESET_NAMES,
    multiple: true,
    defaultText: "readWrite",
    help: "For create: privileges to grant.",
  },
  host: {
    type: "string",
    valueName: "HOST",
    multiple: true,
    help: "For create: host that the user may connect from.",
  },
  at: { ...OPERATION_FLAGS.at, help: "For rotate: start immediately, or in the next maintenance window." },
  ...YES_FLAG,
  ...ACTION_FLAGS,
} as const;

type UsersCall = CommandInvocation<typeof FLAGS>;

const ACTIONS: Readonly<Record<string, (call: UsersCall, name: string) => Promise<number>>> = {
  create: async (call, name) => {
    const { database: databases, preset, host: hosts, on } = call.flags;
    const presets = preset.length > 0 ? (preset as PrivilegePreset[]) : (["readWrite"] as const);
    const account = { name, databases, presets, hosts };
    const object = buildUserResource(await resolveClusterArgument(call, on), account);
    const listNextSteps = (user: MySQLUser): string[] => {
      const read = `kubectl get secret ${getUserSecretName(user)} -n ${user.metadata.namespace}`;
      return [
        `Secret ${getUserSecretName(user)} contains the username, password and endpoints. To print the connection URI, run:`,
        `  ${read} -o jsonpath='{.data.uri}' | base64 -d`,
      ];
    };
    const cancelCommand = formatKubectlDelete(object.kind, object.metadata);
    return createResourceAndWait(call, {
      object,
      getProgress: getUserCreationProgress,
      cancelCommand,
      listNextSteps,
    });
  },
  rotate: async (call, name) => {
    const user = await getUser(call, name);
    const { cluster, clusterNamespace: namespace = user.metadata.namespace } = user.spec;
    const rotate = { what: "passwords", accounts: [user.spec.name ?? name] } as const;
    const details = {
      ...(namespace !== user.metadata.namespace && { clusterNamespace: namespace }),
      type: "rotate",
      rotate,
    } as const;
    const metadata = { name: cluster, namespace: user.metadata.namespace };
    return runOperation(call, { metadata }, details);
  },
  drop: async (call, name) => {
    const user = await getUser(call, name);
    const { api } = await call.connect();
    if (call.flags["dry-run"]) {
      if (call.flags["dry-run"] === "server") await api.dryRunDelete(buildUserRef(user.metadata));
      call.output.printLines([`would delete ${describeDeletedObjects(user)}`]);
      return CLI_EXIT_CODES.done;
    }
    await printKubeContextOnce(call);
    if (isInteractiveTerminal(call.host)) {
      call.output.printNotice(`This deletes ${describeDeletedObjects(user)}.`);
      await confirmByTypingName(call, name);
    }
    await api.delete(buildUserRef(user.metadata), user.metadata.uid);
    if (call.flags["no-wait"]) return CLI_EXIT_CODES.done;
    const ended = await waitForCompletion<MySQLUser>(call, user, {
      getProgress: getUserDeletionProgress,
      progressIfDeleted: buildSucceededProgress(`Deleted ${describeDeletedObjects(user)}`),
    });
    if (ended) call.output.printLines([ended.result]);
    return CLI_EXIT_CODES.done;
  },
  secret: async (call, name) => {
    const user = await getUser(call, name);
    const metadata = { name: getUserSecretName(user), namespace: user.metadata.namespace };
    const secret = { apiVersion: "v1", kind: "Secret", metadata };
    call.output.show(secret, () => [getUserSecretName(user)]);
    return CLI_EXIT_CODES.done;
  },
};

export const usersCommand = defineCommand({
  name: "users",
  help: "Manage MySQL accounts and their passwords",
  args: [
    { name: "ACTION", optional: true, choices: ["list", ...Object.keys(ACTIONS)] },
    { name: "USER", optional: true },
  ],
  flags: FLAGS,
  examples: `
# List the MySQLUsers in the current namespace
kubectl porpoise users
# Create a user that can read and write one database
kubectl porpoise users create orders-api --on=shop --database=orders
# Create a user that can read all databases
kubectl porpoise users create reports --on=shop --database='*' --preset=readOnly
# Rotate a password. The old one stays valid during the overlap period
kubectl porpoise users rotate orders-api
# Print the name of the Secret with the user's credentials
kubectl porpoise users secret orders-api
# Delete a user
kubectl porpoise users drop orders-api`,
  async run(call) {
    const [action = "list", name] = call.args;
    if (call.flags.at !== undefined && action !== "rotate")
      throw createUsageError("--at applies only to users rotate");
    if (action === "list") return listUsers(call);
    const act = ACTIONS[action];
    if (!act)
      throw createUsageError(
        `the action for users must be one of list, ${Object.keys(ACTIONS).join(", ")}; got ${JSON.stringify(action)}`,
      );
    if (name === undefined) throw createUsageError(`users ${action} requires the name of a MySQLUser`);
    return act(call, name);
  },
});

async function listUsers(call: UsersCall): Promise<number> {
  const { api, namespace } = await call.connect();
  const where = call.globalFlags["all-namespaces"] ? {} : { namespace };
  const all = await api.list<MySQLUser>({ apiVersion: API_VERSION, kind: MYSQLUSER_KIND, ...where });
  const { on } = call.flags;
  const found = all.filter(({ spec }) => on === undefined || spec.cluster === on);
  const builtInNote = `The credentials of the built-in application account are in Secret ${resourceNames.appSecret(on ?? "<cluster>")}.`;
  const page =
    found.length === 0
      ? [`No MySQLUsers found${on === undefined ? "" : ` for cluster ${on}`}.`]
      : formatUserTable(found);
  call.output.show(found, () => [...page, builtInNote]);
  return CLI_EXIT_CODES.done;
}

const buildUserRef = ({ name, namespace }: { readonly name: string; readonly namespace: string }) =>
  ({ apiVersion: API_VERSION, kind: MYSQLUSER_KIND, name, namespace }) as const;

async function getUser(call: UsersCall, name: string): Promise<MySQLUser> {
  const { api, namespace } = await call.connect();
  const found = await api.get<MySQLUser>(buildUserRef({ name, namespace }));
  if (found) return found;
  throw new CliError(`MySQLUser ${name} not found in namespace ${namespace}`, CLI_EXIT_CODES.absent);
}

const describeDeletedObjects = ({ metadata: { namespace, name }, spec }: MySQLUser): string =>
  spec.deletionPolicy === "retain"
    ? `MySQLUser ${namespace}/${name}, but not its MySQL account (deletionPolicy: retain)`
    : `MySQLUser ${namespace}/${name} and its MySQL account`;
