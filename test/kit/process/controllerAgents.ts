/**
 * The controller's agent client for a loopback cluster. It sends the real requests to the local processes.
 */
import { DISK_TEST_PATH } from "../../../api/wire/diskProbe";
import { getSiteRequestPath } from "../../../api/wire/site";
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

type AgentRequest = Parameters<LoopbackInstance["requestAgent"]>;

export function createLoopbackAgentClient(cluster: LoopbackCluster): AgentClient {
  /** Resolves a host name such as "shop-1-0.shop-instances.retail.svc". */
  const findInstance = (host: string): LoopbackInstance =>
    cluster.instance((host.split(".")[0] ?? "").replace(/-0$/, ""));
  const send = ({ host }: { readonly host: string }, ...request: AgentRequest) =>
    findInstance(host).requestAgent(...request);
  /** Returns the body. Throws it if the status is not 200. */
  const sendForBody = async (
    address: { readonly host: string },
    ...request: AgentRequest
  ): Promise<string> => {
    const { status, body } = await send(address, ...request);
    if (status !== 200) throw new Error(body);
    return body;
  };
  return {
    status: async (address) => parseMemberStatusResponse((await send(address, "GET", "/v1/status")).body),
    putIntent: async (address, _, intent) =>
      parseIntentResponse(await sendForBody(address, "PUT", "/v1/intent", intent)),
    transfer: async (address, _, request) =>
      parseSwitchoverResponse((await send(address, "POST", "/v1/transfer", request, 70_000)).body),
    async testDisk(address) {
      await send(address, "POST", DISK_TEST_PATH);
    },
    async restore(address, _, request) {
      const { status, body } = await send(address, "POST", "/v1/restore", request, 60_000);
      return parseRestoreResponse(status, body);
    },
    async verify(address, _, request) {
      const { status, body } = await send(address, "POST", "/v1/verify", request);
      return parseVerificationResponse(status, body);
    },
    async planRecovery(address) {
      const { status, body } = await send(address, "POST", "/v1/recover", { step: "plan" });
      return parseRecoveryPlanResponse(status, body);
    },
    async recover(address, _, token) {
      const request = { step: "execute", token, acceptDataLoss: true };
      const { status, body } = await send(address, "POST", "/v1/recover", request);
      return parseRecoveryResultResponse(status, body);
    },
    async rebuild(address, _, request) {
      const { status, body } = await send(address, "POST", "/v1/rebuild", request);
      if (status !== 204) throw new Error(body);
    },
    upgradeAgent: () => Promise.reject(new Error("the test controller does not support agent updates")),
    async checkUpgrade(address, _, series) {
      const { findings } = parseUpgradeCheckResponse(await sendForBody(address, "GET", `/v1/gone/${series}`));
      if (!findings) throw new Error(`the agent of ${address.host} is of an older release`);
      return findings;
    },
    sendSiteCommand: async (address, _, request) =>
      parseSiteResponse(await sendForBody(address, "POST", getSiteRequestPath(request), request, 20_000)),
    accounts: async (address) => parseAccountsReport(await sendForBody(address, "GET", "/v1/accounts")),
    putAccounts: async (address, _, request) =>
      parseAccountsReport(await sendForBody(address, "PUT", "/v1/accounts", request)),
    inspectAccounts: async (address, _, request) =>
      parseAccountsInspection(await sendForBody(address, "POST", "/v1/accounts/inspection", request)),
    putPasswords: async (address, _, passwords) =>
      parsePasswordsResponse((await send(address, "POST", "/v1/passwords", passwords)).body),
  };
}
