import { ANNOTATION } from "../../../../api/kinds/labels";
import { resourceNames } from "../../../../api/kinds/names";
import type { InstallationImages } from "../../../../api/mysql/images";
import { getMysqlSeriesName } from "../../../../api/mysql/versions";
import { PROXY_ACCOUNTS_FILE, PROXY_PATHS, PROXY_PORTS } from "../../../../api/wire/proxy";
import { buildDownwardApiEnvVar, type ThirdPartyContainerDefinition } from "../../../core/cluster/pods/pod";
import {
  buildAnnotationVolumeItem,
  mountReadOnly,
  buildSecretVolume,
  mountWritable,
} from "../../../core/cluster/pods/volumes";
import {
  buildProxyContainerOptions,
  DEFAULT_MAX_PROXY_CONNECTIONS,
  PROXY_CONTAINER_NAME,
  PROXY_SIDECAR_NAME,
  buildTcpContainerPort,
  type ProxyDeploymentInput,
  type ProxyKind,
} from "../kind";
import { getClusterTlsRules } from "../tlsRules";
import {
  buildProxysqlConfig,
  PROXYSQL_PATHS,
  buildProxysqlStartScript,
  parseProxysqlConfigError,
  parseUnknownProxysqlVariable,
  listCustomProxysqlVariables,
  buildProxysqlPodEnvironment,
} from "./config";

const CONFIG_FILE = "proxysql.cnf";

export const proxysqlKind: ProxyKind = {
  buildConfigFiles: ({ cluster, proxy }) => ({
    [ANNOTATION.proxy]: buildProxysqlConfig(
      proxy,
      buildProxysqlPodEnvironment(`${getMysqlSeriesName(cluster.spec.version)}.0`),
    ),
  }),
  buildSidecarSettings: ({ cluster, proxy }) => ({
    proxy: "proxysql",
    run: PROXY_PATHS.run,
    accounts: PROXYSQL_PATHS.accounts,
    tls: PROXYSQL_PATHS.tls,
    variables: listCustomProxysqlVariables(proxy),
    maxConnections: proxy.maxConnections ?? DEFAULT_MAX_PROXY_CONNECTIONS,
    requiresTls: getClusterTlsRules(cluster.spec).required,
  }),
  buildContainers: (input, images) => [buildProxysqlContainer(input, images)],
  sidecarMounts: (["accounts", "tls"] as const).map((name) => ({
    name,
    mountPath: PROXYSQL_PATHS[name],
    readOnly: true,
  })),
  findConfigError: (readOutput, proxy) =>
    parseProxysqlConfigError(readOutput(PROXY_CONTAINER_NAME), proxy) ??
    parseUnknownProxysqlVariable(readOutput(PROXY_SIDECAR_NAME), proxy),
};

function buildProxysqlContainer(
  { cluster, proxy }: ProxyDeploymentInput,
  images: InstallationImages,
): ThirdPartyContainerDefinition {
  const { name: clusterName } = cluster.metadata;
  const { write, read, split, metrics } = PROXY_PORTS;
  const options = buildProxyContainerOptions(proxy);
  const items = [
    buildAnnotationVolumeItem(CONFIG_FILE, ANNOTATION.proxy),
    buildAnnotationVolumeItem("guide.json", ANNOTATION.job),
  ];
  const configFile = `${PROXY_PATHS.config}/${CONFIG_FILE}`;
  const script = buildProxysqlStartScript(configFile, PROXYSQL_PATHS, getClusterTlsRules(cluster.spec));
  return {
    name: PROXY_CONTAINER_NAME,
    image: images.proxysql,
    command: ["sh", "-c", script],
    ...options,
    env: [buildDownwardApiEnvVar("POD_IPS", "status.podIPs"), ...(options.env ?? [])],
    ports: [
      buildTcpContainerPort("mysql", write),
      buildTcpContainerPort("reads", read),
      buildTcpContainerPort("split", split),
      buildTcpContainerPort("metrics", metrics),
    ],
    // Readiness does not require a primary, because clients queue while there is none.
    probes: { readinessProbe: { tcpSocket: { port: write }, periodSeconds: 2 } },
    termination: {
      lifecycle: { preStop: { httpGet: { path: "/ended", port: PROXY_PORTS.sidecar } } },
      terminationMessagePolicy: "FallbackToLogsOnError",
    },
    volumes: [
      mountReadOnly({ name: "config", downwardAPI: { items } }, PROXY_PATHS.config),
      // The volume is in memory because ProxySQL stores the accounts there.
      mountWritable({ name: "run", emptyDir: { medium: "Memory", sizeLimit: "64Mi" } }, PROXY_PATHS.run),
      mountReadOnly(
        buildSecretVolume("tls", resourceNames.tlsSecret(clusterName), ["tls.crt", "tls.key", "ca.crt"]),
        PROXYSQL_PATHS.tls,
      ),
      // Only the sidecar mounts this volume.
      {
        volumes: [buildSecretVolume("accounts", resourceNames.proxy(clusterName), [PROXY_ACCOUNTS_FILE])],
        mounts: [],
      },
    ],
  };
}
