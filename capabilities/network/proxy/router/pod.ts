/** Defines a proxy pod with MySQL Router. HAProxy serves the write and read ports and is Router's backend. */
import { ANNOTATION } from "../../../../api/kinds/labels";
import { resourceNames } from "../../../../api/kinds/names";
import type { InstallationImages } from "../../../../api/mysql/images";
import { encodeRouterMetadata, PROXY_PATHS, PROXY_PORTS } from "../../../../api/wire/proxy";
import type { ThirdPartyContainerDefinition } from "../../../core/cluster/pods/pod";
import { buildAnnotationVolumeItem, buildSecretVolume } from "../../../core/cluster/pods/volumes";
import { buildHaproxyConfig } from "../haproxy/config";
import { buildHaproxyContainer, buildHaproxySidecarSettings } from "../haproxy/pod";
import {
  buildProxyContainerOptions,
  isDualStackProxy,
  buildTcpContainerPort,
  type ProxySpec,
  type ProxyDeploymentInput,
  type ProxyKind,
} from "../kind";
import { getClusterTlsRules } from "../tlsRules";
import {
  parseRouterConfigError,
  ROUTER_SIDECAR_CONFIG,
  ROUTER_PATHS,
  buildRouterConfig,
  buildRouterStartScript,
} from "./config";

const ROUTER_NAME = "router";
const CONFIG_FILE = "router.conf";
const CONFIG_DIRECTORY = "/etc/porpoise/router";

/** `proxy.config` applies to Router, so HAProxy must not receive it. */
const omitUserConfig = ({ config: _, ...proxy }: ProxySpec): ProxySpec => proxy;

export const routerKind: ProxyKind = {
  buildConfigFiles: ({ cluster, proxy, certificate }) => ({
    [ANNOTATION.proxy]: buildHaproxyConfig(omitUserConfig(proxy)),
    [ANNOTATION.router]: buildRouterConfig(proxy, {
      ...ROUTER_PATHS,
      certificate,
      tlsRules: getClusterTlsRules(cluster.spec),
      mysqlVersion: cluster.status?.version ?? cluster.spec.version,
    }),
  }),
  buildSidecarSettings: (input) => ({
    ...buildHaproxySidecarSettings(input),
    router: encodeRouterMetadata(ROUTER_SIDECAR_CONFIG),
  }),
  buildContainers: (input, images) => [
    buildHaproxyContainer(input, images),
    buildRouterContainer(input, images),
  ],
  findConfigError: (readOutput) => parseRouterConfigError(readOutput(ROUTER_NAME)),
};

function buildRouterContainer(
  { cluster, proxy }: ProxyDeploymentInput,
  images: InstallationImages,
): ThirdPartyContainerDefinition {
  const { split } = PROXY_PORTS;
  const { runDirectory } = ROUTER_PATHS;
  const listen = isDualStackProxy(proxy) ? "::" : '"$POD_IP"';
  const startOptions = {
    configFile: `${CONFIG_DIRECTORY}/${CONFIG_FILE}`,
    runDirectory,
    listen,
    metadataAddress: ROUTER_SIDECAR_CONFIG.metadataAddress,
    tlsRules: getClusterTlsRules(cluster.spec),
  };
  const items = [buildAnnotationVolumeItem(CONFIG_FILE, ANNOTATION.router)];
  const tlsSecret = resourceNames.tlsSecret(cluster.metadata.name);
  const tls = buildSecretVolume("tls", tlsSecret, ["tls.crt", "tls.key", "ca.crt"]);
  return {
    name: ROUTER_NAME,
    image: images.router,
    command: ["sh", "-c", buildRouterStartScript(startOptions)],
    ...buildProxyContainerOptions(proxy),
    ports: [buildTcpContainerPort("split", split)],
    probes: { readinessProbe: { tcpSocket: { port: split }, periodSeconds: 2 } },
    termination: {
      lifecycle: { preStop: { httpGet: { path: "/ended", port: PROXY_PORTS.sidecar } } },
      terminationMessagePolicy: "FallbackToLogsOnError",
    },
    volumes: [
      {
        volumes: [{ name: ROUTER_NAME, downwardAPI: { items } }, tls],
        mounts: [
          { name: ROUTER_NAME, mountPath: CONFIG_DIRECTORY, readOnly: true },
          { name: "tls", mountPath: ROUTER_PATHS.tlsDirectory, readOnly: true },
          { name: "run", mountPath: PROXY_PATHS.run },
        ],
      },
    ],
  };
}
