/** Probes admission continuously with dry-run MySQLClusters, which are validated but never stored. */
import { readFileSync } from "node:fs";
import https from "node:https";
import { load } from "js-yaml";
import { sleep } from "../waits";

export interface AdmissionProbe {
  /** Stops the probe. Returns the number of expected responses and a list of the unexpected ones. */
  stop(): Promise<{ readonly expectedCount: number; readonly unexpectedResponses: readonly string[] }>;
}

interface KubeconfigFile {
  readonly clusters: readonly {
    readonly cluster: { readonly server: string } & Readonly<Record<string, string>>;
  }[];
  readonly users: readonly { readonly user: Readonly<Record<string, string>> }[];
}

/** Reads a kubeconfig certificate or key, which is either inline or in a file. */
function readPemField(from: Readonly<Record<string, string>>, name: string): Buffer | undefined {
  const data = from[`${name}-data`];
  if (data !== undefined) return Buffer.from(data, "base64");
  const file = from[name];
  return file === undefined ? undefined : readFileSync(file);
}

/** Sends a request every `intervalMs`, alternating between a valid and an invalid cluster. */
export function startAdmissionProbe(kubeconfig: string, intervalMs = 50): AdmissionProbe {
  const config = load(readFileSync(kubeconfig, "utf8")) as KubeconfigFile;
  const { cluster } = config.clusters[0] ?? { cluster: { server: "" } };
  const { user = {} } = config.users[0] ?? {};
  const agent = new https.Agent({
    keepAlive: true,
    ca: readPemField(cluster, "certificate-authority"),
    cert: readPemField(user, "client-certificate"),
    key: readPemField(user, "client-key"),
  });
  const url = new URL("/apis/porpoise.dev/v1/namespaces/default/mysqlclusters?dryRun=All", cluster.server);
  const unexpectedResponses: string[] = [];
  let [expectedCount, isStopped] = [0, false];
  const loop = async () => {
    for (let i = 0; !isStopped; i++) {
      const isValid = i % 2 === 0;
      const { status, body } = await post(url, agent, isValid ? {} : { config: { log_bin: false } });
      const isExpected = isValid ? status === 201 : status === 422 && body.includes("spec.config.log_bin:");
      if (isExpected) expectedCount += 1;
      else unexpectedResponses.push(`${new Date().toISOString()} ${status} ${body.slice(0, 400)}`);
      await sleep(intervalMs);
    }
  };
  const running = loop();
  return {
    stop: async () => {
      isStopped = true;
      await running;
      agent.destroy();
      return { expectedCount, unexpectedResponses };
    },
  };
}

function post(
  url: URL,
  agent: https.Agent,
  spec: object,
): Promise<{ readonly status: number; readonly body: string }> {
  const object = { apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", metadata: { name: "dry-run" }, spec };
  return new Promise((resolve) => {
    const headers = { "content-type": "application/json" };
    const request = https.request(url, { agent, method: "POST", headers, timeout: 30_000 }, (response) => {
      let body = "";
      response.on("data", (chunk: Buffer) => (body += chunk.toString()));
      response.on("end", () => resolve({ status: response.statusCode ?? 0, body }));
    });
    request.on("timeout", () => request.destroy(new Error("no response within 30 s")));
    request.on("error", (error) => resolve({ status: 0, body: error.message }));
    request.end(JSON.stringify(object));
  });
}
