/**
 * The controller's agent client for a loopback cluster. It sends the real requests to the local processes.
 */
import type { AccountsReport } from "../../api/wire/accountsReport";
import type { Agents } from "../../agentClient/agents";
import {
  readAccountsReport,
  readGoneAnswer,
  readIntentAnswer,
  readPasswordsAnswer,
  readRecovered,
  readRecoverPlan,
  readRestoreAnswer,
  readSiteAnswer,
  readStatus,
  readTransferAnswer,
  readVerifyReport,
} from "../../agentClient/agentAnswers";
import type { Cluster } from "./cluster";
import type { Instance } from "./instance";

export function controllerAgents(cluster: Cluster): Agents {
  /** Resolves a host name such as "shop-1-0.shop-instances.retail.svc". */
  const at = (host: string): Instance => cluster.instance((host.split(".")[0] ?? "").replace(/-0$/, ""));
  return {
    async status({ host }) {
      return readStatus((await at(host).ask("GET", "/v1/status")).body);
    },
    async putIntent({ host }, _credentials, intent) {
      const { status, body } = await at(host).ask("PUT", "/v1/intent", intent);
      if (status !== 200) throw new Error(body);
      return readIntentAnswer(body);
    },
    async transfer({ host }, _credentials, wanted) {
      return readTransferAnswer((await at(host).ask("POST", "/v1/transfer", wanted, 70_000)).body);
    },
    async restore({ host }, _credentials, wanted) {
      const { status, body } = await at(host).ask("POST", "/v1/restore", wanted, 60_000);
      return readRestoreAnswer(status, body);
    },
    async verify({ host }, _credentials, wanted) {
      const { status = 0, body } = await at(host).ask("POST", "/v1/verify", wanted);
      return readVerifyReport(status, body);
    },
    async planRecovery({ host }) {
      const { status = 0, body } = await at(host).ask("POST", "/v1/recover", { step: "plan" });
      return readRecoverPlan(status, body);
    },
    async recover({ host }, _credentials, token) {
      const wanted = { step: "execute", token, acceptDataLoss: true };
      const { status = 0, body } = await at(host).ask("POST", "/v1/recover", wanted);
      return readRecovered(status, body);
    },
    renew: () => Promise.reject(new Error("the test controller does not support agent updates")),
    async goneIn({ host }, _credentials, series) {
      const { status, body } = await at(host).ask("GET", `/v1/gone/${series}`);
      if (status !== 200) throw new Error(body);
      const { findings } = readGoneAnswer(body);
      if (!findings) throw new Error(`the agent of ${host} is of an older release`);
      return findings;
    },
    async orderSite({ host }, _credentials, request) {
      const { status, body } = await at(host).ask("POST", "/v1/site", request, 20_000);
      if (status !== 200) throw new Error(body);
      return readSiteAnswer(body);
    },
    async accounts({ host }) {
      return reportOf(await at(host).ask("GET", "/v1/accounts"));
    },
    async putAccounts({ host }, _credentials, wanted) {
      return reportOf(await at(host).ask("PUT", "/v1/accounts", wanted));
    },
    async putPasswords({ host }, _credentials, told) {
      return readPasswordsAnswer((await at(host).ask("POST", "/v1/passwords", told)).body);
    },
  };
}

function reportOf({ status, body }: { readonly status?: number; readonly body: string }): AccountsReport {
  if (status !== 200) throw new Error(body);
  return readAccountsReport(body);
}
