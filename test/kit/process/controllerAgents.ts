/**
 * The controller's agent client for a loopback cluster. It sends the real requests to the local processes.
 */
import { DISK_TEST_PATH } from "../../../api/wire/diskProbe";
import { getSiteRequestPath } from "../../../api/wire/site";
import type { AccountsReport } from "../../../api/wire/accountsReport";
import type { AgentClient } from "../../../lib/agentClient/client";
import {
  parseAccountsInspection,
  parseAccountsReport,
  parseUpgradeCheckResponse,
  parseIntentResponse,
  parsePasswordsResponse,
  parseRecoveryResultResponse,
  parseRecoveryPlanResponse,
  parseRestoreResponse,
  parseSiteResponse,
  parseMemberStatusResponse,
  parseSwitchoverResponse,
  parseVerificationResponse,
} from "../../../lib/agentClient/parseResponses";
import type { LoopbackCluster } from "./cluster";
import type { LoopbackInstance } from "./instance";

export function createLoopbackAgentClient(cluster: LoopbackCluster): AgentClient {
  /** Resolves a host name such as "shop-1-0.shop-instances.retail.svc". */
  const findInstance = (host: string): LoopbackInstance =>
    cluster.instance((host.split(".")[0] ?? "").replace(/-0$/, ""));
  return {
    async status({ host }) {
      return parseMemberStatusResponse((await findInstance(host).requestAgent("GET", "/v1/status")).body);
    },
    async putIntent({ host }, _credentials, intent) {
      const { status, body } = await findInstance(host).requestAgent("PUT", "/v1/intent", intent);
      if (status !== 200) throw new Error(body);
      return parseIntentResponse(body);
    },
    async transfer({ host }, _credentials, request) {
      return parseSwitchoverResponse(
        (await findInstance(host).requestAgent("POST", "/v1/transfer", request, 70_000)).body,
      );
    },
    async testDisk({ host }) {
      await findInstance(host).requestAgent("POST", DISK_TEST_PATH);
    },
    async restore({ host }, _credentials, request) {
      const { status, body } = await findInstance(host).requestAgent("POST", "/v1/restore", request, 60_000);
      return parseRestoreResponse(status, body);
    },
    async verify({ host }, _credentials, request) {
      const { status = 0, body } = await findInstance(host).requestAgent("POST", "/v1/verify", request);
      return parseVerificationResponse(status, body);
    },
    async planRecovery({ host }) {
      const { status = 0, body } = await findInstance(host).requestAgent("POST", "/v1/recover", {
        step: "plan",
      });
      return parseRecoveryPlanResponse(status, body);
    },
    async recover({ host }, _credentials, token) {
      const request = { step: "execute", token, acceptDataLoss: true };
      const { status = 0, body } = await findInstance(host).requestAgent("POST", "/v1/recover", request);
      return parseRecoveryResultResponse(status, body);
    },
    upgradeAgent: () => Promise.reject(new Error("the test controller does not support agent updates")),
    async checkUpgrade({ host }, _credentials, series) {
      const { status, body } = await findInstance(host).requestAgent("GET", `/v1/gone/${series}`);
      if (status !== 200) throw new Error(body);
      const { findings } = parseUpgradeCheckResponse(body);
      if (!findings) throw new Error(`the agent of ${host} is of an older release`);
      return findings;
    },
    async sendSiteCommand({ host }, _credentials, request) {
      const { status, body } = await findInstance(host).requestAgent(
        "POST",
        getSiteRequestPath(request),
        request,
        20_000,
      );
      if (status !== 200) throw new Error(body);
      return parseSiteResponse(body);
    },
    async accounts({ host }) {
      return parseAccountsResponse(await findInstance(host).requestAgent("GET", "/v1/accounts"));
    },
    async putAccounts({ host }, _credentials, request) {
      return parseAccountsResponse(await findInstance(host).requestAgent("PUT", "/v1/accounts", request));
    },
    async inspectAccounts({ host }, _credentials, request) {
      const { status, body } = await findInstance(host).requestAgent(
        "POST",
        "/v1/accounts/inspection",
        request,
      );
      if (status !== 200) throw new Error(body);
      return parseAccountsInspection(body);
    },
    async putPasswords({ host }, _credentials, passwords) {
      return parsePasswordsResponse(
        (await findInstance(host).requestAgent("POST", "/v1/passwords", passwords)).body,
      );
    },
  };
}

function parseAccountsResponse({
  status,
  body,
}: {
  readonly status?: number;
  readonly body: string;
}): AccountsReport {
  if (status !== 200) throw new Error(body);
  return parseAccountsReport(body);
}
