import { MYSQLUSER_KIND, type MySQLUser } from "../../../api/kinds/mysqluser";
import { API_VERSION, names } from "../../../api/kinds/names";
import { ACT, carryOut } from "../acts/act";
import { announceContext, confirm, isInteractive, YES } from "../acts/confirm";
import { follow } from "../acts/follow";
import { deletion } from "../acts/names";
import { good } from "../acts/progress";
import { operationAct, operationOf, TIMING } from "../acts/operations";
import { clusterNamed } from "../frame/clusters";
import { EXIT, Failure, misused } from "../frame/failure";
import { verb, type Call } from "../frame/verb";
import {
  listOf,
  PRESETS,
  removalProgress,
  secretOf,
  userOf,
  userProgress,
  type Preset,
} from "../users/account";

const SWITCHES = {
  on: {
    type: "string",
    value: "CLUSTER",
    help: "Cluster to create the user on, or to filter the list by. Optional if the namespace has only one.",
  },
  database: {
    type: "string",
    value: "NAME",
    multiple: true,
    help: 'For create: database to grant privileges on, or "*" for all.',
  },
  preset: {
    type: "string",
    value: "PRESET",
    choices: PRESETS,
    multiple: true,
    defaultText: "readWrite",
    help: "For create: privileges to grant.",
  },
  host: {
    type: "string",
    value: "HOST",
    multiple: true,
    help: "For create: host that the user may connect from.",
  },
  at: { ...TIMING.at, help: "For rotate: start immediately, or in the next maintenance window." },
  ...YES,
  ...ACT,
} as const;

type UsersCall = Call<typeof SWITCHES>;

const ACTIONS: Readonly<Record<string, (call: UsersCall, name: string) => Promise<number>>> = {
  create: async (call, name) => {
    const { database: databases, preset, host: hosts, on } = call.switches;
    const presets = preset.length > 0 ? (preset as Preset[]) : (["readWrite"] as const);
    const account = { name, databases, presets, hosts };
    const object = userOf(await clusterNamed(call, on), account);
    const next = (user: MySQLUser): string[] => {
      const read = `kubectl get secret ${secretOf(user)} -n ${user.metadata.namespace}`;
      return [
        `Secret ${secretOf(user)} contains the username, password and endpoints. To print the connection URI, run:`,
        `  ${read} -o jsonpath='{.data.uri}' | base64 -d`,
      ];
    };
    const cancel = deletion(object.kind, object.metadata);
    return carryOut(call, { object, progressOf: userProgress, cancel, next });
  },
  rotate: async (call, name) => {
    const user = await userNamed(call, name);
    const { cluster, clusterNamespace: namespace = user.metadata.namespace } = user.spec;
    const rotate = { what: "passwords", accounts: [user.spec.name ?? name] } as const;
    const details = {
      ...(namespace !== user.metadata.namespace && { clusterNamespace: namespace }),
      type: "rotate",
      rotate,
      ...(call.switches.at === "window" && { at: "window" as const }),
    } as const;
    const metadata = { name: cluster, namespace: user.metadata.namespace };
    return carryOut(call, operationAct(operationOf({ metadata }, details, call.world.nowMs())));
  },
  drop: async (call, name) => {
    const user = await userNamed(call, name);
    const { api } = await call.connect();
    if (call.switches["dry-run"]) {
      if (call.switches["dry-run"] === "server") await api.tryDelete(refTo(user.metadata));
      call.output.lines([`would delete ${dropped(user)}`]);
      return EXIT.done;
    }
    await announceContext(call);
    if (isInteractive(call.world)) {
      call.output.note(`This deletes ${dropped(user)}.`);
      await confirm(call, name);
    }
    await api.delete(refTo(user.metadata), user.metadata.uid);
    if (call.switches["no-wait"]) return EXIT.done;
    const ended = await follow<MySQLUser>(call, user, {
      progressOf: removalProgress,
      gone: good(`Deleted ${dropped(user)}`),
    });
    if (ended) call.output.lines([ended.result]);
    return EXIT.done;
  },
  secret: async (call, name) => {
    const user = await userNamed(call, name);
    const metadata = { name: secretOf(user), namespace: user.metadata.namespace };
    const secret = { apiVersion: "v1", kind: "Secret", metadata };
    call.output.show(secret, () => [secretOf(user)]);
    return EXIT.done;
  },
};

export const users = verb({
  name: "users",
  help: "Manage MySQL accounts and their passwords",
  words: [
    { name: "ACTION", optional: true, choices: ["list", ...Object.keys(ACTIONS)] },
    { name: "USER", optional: true },
  ],
  switches: SWITCHES,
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
    const [action = "list", name] = call.words;
    if (call.switches.at !== undefined && action !== "rotate")
      throw misused("--at applies only to users rotate");
    if (action === "list") return list(call);
    const act = ACTIONS[action];
    if (!act)
      throw misused(
        `the action for users must be one of list, ${Object.keys(ACTIONS).join(", ")}; got ${JSON.stringify(action)}`,
      );
    if (name === undefined) throw misused(`users ${action} requires the name of a MySQLUser`);
    return act(call, name);
  },
});

async function list(call: UsersCall): Promise<number> {
  const { api, namespace } = await call.connect();
  const where = call.common["all-namespaces"] ? {} : { namespace };
  const all = await api.list<MySQLUser>({ apiVersion: API_VERSION, kind: MYSQLUSER_KIND, ...where });
  const { on } = call.switches;
  const found = all.filter(({ spec }) => on === undefined || spec.cluster === on);
  const own = `The credentials of the built-in application account are in Secret ${names.appSecret(on ?? "<cluster>")}.`;
  const page =
    found.length === 0
      ? [`No MySQLUsers found${on === undefined ? "" : ` for cluster ${on}`}.`]
      : listOf(found);
  call.output.show(found, () => [...page, own]);
  return EXIT.done;
}

const refTo = ({ name, namespace }: { readonly name: string; readonly namespace: string }) =>
  ({ apiVersion: API_VERSION, kind: MYSQLUSER_KIND, name, namespace }) as const;

async function userNamed(call: UsersCall, name: string): Promise<MySQLUser> {
  const { api, namespace } = await call.connect();
  const found = await api.get<MySQLUser>(refTo({ name, namespace }));
  if (found) return found;
  throw new Failure(`MySQLUser ${name} not found in namespace ${namespace}`, EXIT.absent);
}

const dropped = ({ metadata: { namespace, name }, spec }: MySQLUser): string =>
  spec.deletionPolicy === "retain"
    ? `MySQLUser ${namespace}/${name}, but not its MySQL account (deletionPolicy: retain)`
    : `MySQLUser ${namespace}/${name} and its MySQL account`;
