import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { Warnings } from "../../console/server/warnings";
import { misused } from "../frame/failure";
import type { Switches } from "../frame/switches";
import { verb, type World } from "../frame/verb";
import { sessionOf } from "../sql/session";
import { statementsOf } from "../top/ask";

const SWITCHES = {
  port: { type: "string", value: "PORT", help: "Local port to listen on. Defaults to a free port." },
  "no-open": { type: "boolean", help: "Print the URL without opening a browser." },
} as const satisfies Switches;

export const console = verb({
  name: "console",
  help: "Open the web console",
  words: [{ name: "CLUSTER", optional: true }],
  switches: SWITCHES,
  description: [
    "The console listens on 127.0.0.1 until you press Ctrl-C. It uses your kubeconfig and has no permissions of its own.",
  ],
  examples: `
# Show all clusters that you can access
kubectl porpoise console
# Open the page of the cluster shop
kubectl porpoise console shop
# Run the console on a remote machine and forward its port
ssh -t -L 8090:127.0.0.1:8090 HOST kubectl porpoise console --no-open --port=8090`,
  async run(call) {
    const { world, output, common, switches } = call;
    const port = Number(switches.port ?? 0);
    if (!Number.isInteger(port) || port < 0 || port > 65_535)
      throw misused(`--port must be an integer from 0 to 65535; got ${switches.port}`);
    const warnings = new Warnings();
    const connection = await world.connect(common, warnings.heard);
    // Loaded on demand, because no other command needs it.
    const { openRoom } = await import("../../console/server/room");
    const room = {
      connection,
      warnings,
      only: common.namespace,
      nowMs: () => world.nowMs(),
      statements(cluster: MySQLCluster) {
        const { instance } = sessionOf(cluster, { account: "app", replica: false, instance: undefined });
        const { name, namespace = connection.namespace } = cluster.metadata;
        return statementsOf(call, { cluster: name, namespace, instance });
      },
    };
    const serving = await openRoom(room, { port });
    const [name] = call.words;
    const place = name === undefined ? "" : `#/cluster/${connection.namespace}/${encodeURIComponent(name)}`;
    output.lines([`${serving.address}${place}`]);
    output.note("Press Ctrl-C to stop the console.");
    if (!switches["no-open"]) await open(world, `${serving.opening}${place}`);
    while (!world.signal.aborted) await world.pause(60_000);
    await serving.close();
  },
});

/** Opens the default browser. Errors are ignored, because the user can open the printed URL instead. */
async function open(world: World, address: string): Promise<void> {
  const programs: Readonly<Record<string, readonly [string, ...string[]]>> = {
    darwin: ["open"],
    win32: ["rundll32", "url.dll,FileProtocolHandler"],
  };
  const [program, ...words] = programs[process.platform] ?? ["xdg-open"];
  await world.read(program, [...words, address], "").catch(() => undefined);
}
