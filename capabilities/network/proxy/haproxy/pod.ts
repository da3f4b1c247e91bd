import type { InstallationImages } from "../../../../api/mysql/images";
import { ANNOTATION } from "../../../../api/kinds/labels";
import { PROXY_PATHS, PROXY_PORTS } from "../../../../api/wire/proxy";
import type { ThirdPartyContainerDefinition } from "../../../core/cluster/pods/pod";
import { buildAnnotationVolumeItem, mountReadOnly, mountWritable } from "../../../core/cluster/pods/volumes";
import {
  buildProxyContainerOptions,
  PROXY_CONTAINER_NAME,
  buildTcpContainerPort,
  type ProxyDeploymentInput,
  type ProxyKind,
} from "../kind";
import { buildHaproxyCheckOptions, buildHaproxyConfig, parseHaproxyConfigError } from "./config";

const CONFIG_FILE = "haproxy.cfg";

export const buildHaproxySidecarSettings = ({ proxy }: ProxyDeploymentInput) =>
  ({ proxy: "haproxy", run: PROXY_PATHS.run, check: buildHaproxyCheckOptions(proxy) }) as const;

export const haproxyKind: ProxyKind = {
  buildConfigFiles: ({ proxy }) => ({ [ANNOTATION.proxy]: buildHaproxyConfig(proxy) }),
  buildSidecarSettings: buildHaproxySidecarSettings,
  buildContainers: (input, images) => [buildHaproxyContainer(input, images)],
  findConfigError: (readOutput, proxy) => parseHaproxyConfigError(readOutput(PROXY_CONTAINER_NAME), proxy),
};

export function buildHaproxyContainer(
  { proxy }: Pick<ProxyDeploymentInput, "proxy">,
  images: InstallationImages,
): ThirdPartyContainerDefinition {
  const { write, read, announced, metrics, sidecar: sidecarPort } = PROXY_PORTS;
  const items = [
    buildAnnotationVolumeItem(CONFIG_FILE, ANNOTATION.proxy),
    buildAnnotationVolumeItem("guide.json", ANNOTATION.job),
  ];
  return {
    name: PROXY_CONTAINER_NAME,
    image: images.haproxy,
    command: ["haproxy", "-db", "-f", `${PROXY_PATHS.config}/${CONFIG_FILE}`],
    ...buildProxyContainerOptions(proxy),
    ports: [
      ...[
        buildTcpContainerPort("mysql", write),
        buildTcpContainerPort("reads", read),
        buildTcpContainerPort("announced", announced),
      ],
      buildTcpContainerPort("metrics", metrics),
    ],
    // Readiness does not require a primary, because clients queue while there is none.
    probes: { readinessProbe: { httpGet: { path: "/healthz", port: metrics }, periodSeconds: 2 } },
    termination: {
      // The sidecar responds once all client connections have drained.
      lifecycle: { preStop: { httpGet: { path: "/ended", port: sidecarPort } } },
      terminationMessagePolicy: "FallbackToLogsOnError",
    },
    volumes: [
      mountReadOnly({ name: "config", downwardAPI: { items } }, PROXY_PATHS.config),
      mountWritable({ name: "run", emptyDir: { medium: "Memory", sizeLimit: "1Mi" } }, PROXY_PATHS.run),
    ],
  };
}
