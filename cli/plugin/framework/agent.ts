/** Calls an agent from inside its own pod, where a client certificate that agents accept is mounted. */
import { buildInstanceHostname, resourceNames } from "../../../api/kinds/names";
import { AGENT_PORT } from "../../../api/wire/agent";
import { POD_PATHS } from "../../../api/wire/paths";
import { buildKubectlConnectionFlags, captureKubectlOutput } from "./kubectl";
import type { CommandInvocation } from "./command";

/**
 * Returns a script for the pod's Node.js. It reads the request body from standard input, because arguments
 * are visible to other processes.
 *
 * @param tls the directory that holds the agent's certificate
 */
export const buildAgentRequestScript = (tls: string, port: number): string => `
const [host, path] = process.argv.slice(1);
const file = (name) => require("node:fs").readFileSync("${tls}/" + name);
const text = (stream, then) => {
  let all = "";
  stream.setEncoding("utf8").on("data", (part) => (all += part)).on("end", () => then(all));
};
text(process.stdin, (body) => {
  const options = {
    host: "127.0.0.1", port: ${port}, servername: host, path, method: body === "" ? "GET" : "POST",
    key: file("tls.key"), cert: file("tls.crt"), ca: file("ca.crt"),
    headers: { host, "content-type": "application/json" },
  };
  const request = require("node:https").request(options, (answer) => text(answer, (all) => process.stdout.write(all)));
  request.on("error", (error) => { console.error(error.message); process.exit(1); });
  request.end(body);
});`;

export interface ClusterMemberRef {
  readonly cluster: string;
  readonly namespace: string;
  readonly instance: string;
}

/**
 * Returns the agent's response, even if it is an error. Sends a GET if there is no body.
 * @throws if the agent cannot be reached
 */
export async function callAgentViaExec(
  call: Pick<CommandInvocation, "host" | "globalFlags" | "connect">,
  member: ClusterMemberRef,
  { path, body }: { readonly path: string; readonly body?: object },
): Promise<unknown> {
  const { cluster, namespace, instance } = member;
  const pod = resourceNames.pod(instance);
  const into = [`--namespace=${namespace}`, "--stdin", pod, "--container=mysql", "--"];
  const script = buildAgentRequestScript(POD_PATHS.agentTls, AGENT_PORT);
  const hostname = buildInstanceHostname(cluster, instance, namespace);
  const program = [`${POD_PATHS.bin}/node`, "-e", script, hostname, path];
  const flags = await buildKubectlConnectionFlags(call);
  const args = ["exec", ...flags, "--request-timeout=30s", ...into, ...program];
  const input = body === undefined ? "" : JSON.stringify(body);
  const { code, out, err } = await captureKubectlOutput(call.host, args, input);
  if (code !== 0 || out === "")
    throw new Error(err.trim().split("\n").at(-1) || `kubectl exited with code ${code}`);
  return JSON.parse(out);
}
