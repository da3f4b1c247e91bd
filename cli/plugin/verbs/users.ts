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
  on: { type: "string", value: "CLUSTER", help: "of this cluster; the only one if absent" },
  database: { type: "string", value: "NAME", multiple: true, help: "create: where it has its rights" },
  preset: {
    type: "string",
    value: "SET",
    choices: PRESETS,
    multiple: true,
    help: "create: what it may do; readWrite if absent",
  },
  host: { type: "string", value: "HOST", multiple: true, help: "create: where it may connect from" },
  at: { ...TIMING.at, help: `rotate: ${TIMING.at.help}` },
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
        `Secret ${secretOf(user)} has its name, password and addresses, as:`,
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
      call.output.lines([`would delete MySQLUser ${name}, and with it ${dropped(user)}`]);
      return EXIT.done;
    }
    await announceContext(call);
    if (isInteractive(call.world)) {
      call.output.note(
        `This deletes MySQLUser ${name} in ${user.metadata.namespace}, and with it ${dropped(user)}.`,
      );
      await confirm(call, name);
    }
    await api.delete(refTo(user.metadata), user.metadata.uid);
    if (call.switches["no-wait"]) return EXIT.done;
    const cancel = "nothing can; create it again";
    const ended = await follow<MySQLUser>(call, user, {
      ...{ progressOf: removalProgress, cancel },
      gone: good("the account is gone"),
    });
    if (ended) call.output.lines([`MySQLUser ${name} is gone, and with it ${dropped(user)}`]);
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
  help: "List, create, rotate or drop accounts, or name their Secret",
  words: [
    { name: "ACTION", optional: true, choices: ["list", ...Object.keys(ACTIONS)] },
    { name: "USER", optional: true },
  ],
  switches: SWITCHES,
  more: `
kubectl porpoise users
kubectl porpoise users create orders-api --on=shop --database=orders
kubectl porpoise users create reports --on=shop --database='*' --preset=readOnly
kubectl porpoise users rotate orders-api      a new password; the old one works for the overlap
kubectl porpoise users secret orders-api      where name, password and addresses are
kubectl porpoise users drop orders-api`,
  async run(call) {
    const [action = "list", name] = call.words;
    if (call.switches.at !== undefined && action !== "rotate")
      throw misused("--at applies only to users rotate");
    if (action === "list") return list(call);
    const act = ACTIONS[action];
    if (!act)
      throw misused(`users can list, ${Object.keys(ACTIONS).join(", ")}; got ${JSON.stringify(action)}`);
    if (name === undefined) throw misused(`users ${action} needs the name of a MySQLUser`);
    return act(call, name);
  },
});

async function list(call: UsersCall): Promise<number> {
  const { api, namespace } = await call.connect();
  const where = call.common["all-namespaces"] ? {} : { namespace };
  const all = await api.list<MySQLUser>({ apiVersion: API_VERSION, kind: MYSQLUSER_KIND, ...where });
  const { on } = call.switches;
  const found = all.filter(({ spec }) => on === undefined || spec.cluster === on);
  const own = `The application's own account is in Secret ${names.appSecret(on ?? "<cluster>")}.`;
  const page =
    found.length === 0 ? [`There is no MySQLUser${on === undefined ? "" : ` of ${on}`}.`] : listOf(found);
  call.output.show(found, () => [...page, own]);
  return EXIT.done;
}

const refTo = ({ name, namespace }: { readonly name: string; readonly namespace: string }) =>
  ({ apiVersion: API_VERSION, kind: MYSQLUSER_KIND, name, namespace }) as const;

async function userNamed(call: UsersCall, name: string): Promise<MySQLUser> {
  const { api, namespace } = await call.connect();
  const found = await api.get<MySQLUser>(refTo({ name, namespace }));
  if (found) return found;
  throw new Failure(`there is no MySQLUser ${name} in namespace ${namespace}`, EXIT.absent);
}

const dropped = ({ spec }: MySQLUser): string =>
  spec.deletionPolicy === "retain" ? "nothing in MySQL (deletionPolicy: retain)" : "its account in MySQL";
