/** Applies a resolved kubeconfig to requests. The library provides TLS, proxies and legacy auth providers. */
import { existsSync, readFileSync } from "node:fs";
import type { OutgoingHttpHeaders } from "node:http";
import type { RequestOptions } from "node:https";
import { KubeConfig } from "@kubernetes/client-node";
import { ExecCredentialPlugin } from "./execPlugin";
import type { KubeconfigUserEntry } from "./file";
import type { EnvironmentVariables, ResolvedKubeconfig } from "./resolve";

export class KubeconfigCredentials extends KubeConfig {
  readonly plugin: ExecCredentialPlugin | undefined;
  private readonly user: KubeconfigUserEntry;

  constructor({ clusterName, cluster, user }: ResolvedKubeconfig, environment: EnvironmentVariables) {
    super();
    this.user = user;
    // As in kubectl, static credentials take precedence over a plugin.
    const hasCredentials =
      user.token ?? user.tokenFile ?? user.username ?? user["client-key"] ?? user["client-key-data"];
    this.plugin =
      user.exec && !hasCredentials ? new ExecCredentialPlugin(user.exec, cluster, environment) : undefined;
    this.loadFromClusterAndUser(
      {
        name: clusterName,
        server: cluster.server,
        caFile: cluster["certificate-authority"],
        caData: cluster["certificate-authority-data"],
        skipTLSVerify: cluster["insecure-skip-tls-verify"] ?? false,
        tlsServerName: cluster["tls-server-name"],
        proxyUrl: cluster["proxy-url"],
      },
      {
        name: "user",
        certFile: user["client-certificate"],
        certData: user["client-certificate-data"],
        keyFile: user["client-key"],
        keyData: user["client-key-data"],
        username: user.username,
        password: user.password ?? "",
        authProvider: user["auth-provider"],
      },
    );
  }

  override async applyToHTTPSOptions(options: RequestOptions): Promise<void> {
    const credential = await this.plugin?.getCredential();
    const token = credential?.token ?? readToken(this.user);
    options.cert = credential?.clientCertificateData;
    options.key = credential?.clientKeyData;
    options.headers = {
      ...buildImpersonationHeaders(this.user),
      ...(token && { Authorization: `Bearer ${token}` }),
    };
    await super.applyToHTTPSOptions(options);
  }
}

/** A token file takes precedence over a token. It is read for each request, because projected tokens are rotated. */
function readToken({ token, tokenFile }: KubeconfigUserEntry): string | undefined {
  if (tokenFile === undefined || (token !== undefined && !existsSync(tokenFile))) return token;
  return readFileSync(tokenFile, "utf8").trim() || token;
}

function buildImpersonationHeaders(user: KubeconfigUserEntry): OutgoingHttpHeaders {
  const { as, "as-uid": uid, "as-groups": groups = [], "as-user-extra": extra = {} } = user;
  return {
    ...(as && { "Impersonate-User": as }),
    ...(uid && { "Impersonate-Uid": uid }),
    ...(groups.length > 0 && { "Impersonate-Group": [...groups] }),
    ...Object.fromEntries(
      Object.entries(extra).map(([key, values]) => [
        `Impersonate-Extra-${encodeURIComponent(key)}`,
        [...values],
      ]),
    ),
  };
}
