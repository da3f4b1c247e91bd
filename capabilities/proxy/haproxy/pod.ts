/** Defines the HAProxy container of a proxy pod. */
import type { Images } from "../../../api/mysql/images";
import { ANNOTATION } from "../../../api/kinds/labels";
import { PROXY_PATHS, PROXY_PORTS } from "../../../api/wire/proxy";
import type { ForeignRecipe } from "../../cluster/pods/pod";
import { annotationFile, readOnly, writable } from "../../cluster/pods/volumes";
import { chosen, CONTAINER, portOf, type ProxyInput, type ProxyKind } from "../kind";
import { checkOf, haproxyConfig, refusalIn } from "./config";

const FILE = "haproxy.cfg";

export const haproxyGuide = ({ proxy }: ProxyInput) =>
  ({ proxy: "haproxy", run: PROXY_PATHS.run, check: checkOf(proxy) }) as const;

export const haproxy: ProxyKind = {
  files: ({ proxy }) => ({ [ANNOTATION.proxy]: haproxyConfig(proxy) }),
  guide: haproxyGuide,
  containers: (input, images) => [haproxyContainer(input, images)],
  refusal: (said, proxy) => refusalIn(said(CONTAINER), proxy),
};

export function haproxyContainer({ proxy }: Pick<ProxyInput, "proxy">, images: Images): ForeignRecipe {
  const { write, read, announced, metrics, guide: told } = PROXY_PORTS;
  const items = [annotationFile(FILE, ANNOTATION.proxy), annotationFile("guide.json", ANNOTATION.job)];
  return {
    name: CONTAINER,
    image: images.haproxy,
    command: ["haproxy", "-db", "-f", `${PROXY_PATHS.config}/${FILE}`],
    ...chosen(proxy),
    ports: [
      ...[portOf("mysql", write), portOf("reads", read), portOf("announced", announced)],
      portOf("metrics", metrics),
    ],
    // Readiness does not require a primary, because clients queue while there is none.
    probes: { readinessProbe: { httpGet: { path: "/healthz", port: metrics }, periodSeconds: 2 } },
    ending: {
      // The sidecar responds once all client connections have drained.
      lifecycle: { preStop: { httpGet: { path: "/ended", port: told } } },
      terminationMessagePolicy: "FallbackToLogsOnError",
    },
    volumes: [
      readOnly({ name: "config", downwardAPI: { items } }, PROXY_PATHS.config),
      writable({ name: "run", emptyDir: { medium: "Memory", sizeLimit: "1Mi" } }, PROXY_PATHS.run),
    ],
  };
}
