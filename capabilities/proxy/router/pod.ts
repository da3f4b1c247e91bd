/**
 * Defines a proxy pod with MySQL Router. HAProxy serves the write and read ports and is also Router's
 * backend.
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import { names } from "../../../api/kinds/names";
import type { Images } from "../../../api/mysql/images";
import { PROXY_PATHS, PROXY_PORTS } from "../../../api/wire/proxy";
import type { ForeignRecipe } from "../../cluster/pods/pod";
import { annotationFile, secretVolume } from "../../cluster/pods/volumes";
import { haproxyConfig } from "../haproxy/config";
import { haproxyContainer, haproxyGuide } from "../haproxy/pod";
import { chosen, hasBothFamilies, portOf, type Proxy, type ProxyInput, type ProxyKind } from "../kind";
import { tlsRulesOf } from "../tlsRules";
import { refusalIn, ROUTER_GUIDE, ROUTER_PATHS, routerConfig, routerStart } from "./config";

const NAME = "router";
const FILE = "router.conf";
const OWN = "/etc/porpoise/router";

/** `proxy.config` applies to Router, so HAProxy must not receive it. */
const withoutLines = ({ config: _, ...proxy }: Proxy): Proxy => proxy;

export const router: ProxyKind = {
  files: ({ cluster, proxy, certificate }) => ({
    [ANNOTATION.proxy]: haproxyConfig(withoutLines(proxy)),
    [ANNOTATION.router]: routerConfig(proxy, {
      ...ROUTER_PATHS,
      certificate,
      tlsRules: tlsRulesOf(cluster.spec),
    }),
  }),
  guide: (input) => ({ ...haproxyGuide(input), router: ROUTER_GUIDE }),
  containers: (input, images) => [haproxyContainer(input, images), routerContainer(input, images)],
  refusal: (said) => refusalIn(said(NAME)),
};

function routerContainer({ cluster, proxy }: ProxyInput, images: Images): ForeignRecipe {
  const { split, guide } = PROXY_PORTS;
  const { run } = ROUTER_PATHS;
  const listen = hasBothFamilies(proxy) ? "::" : '"$POD_IP"';
  const place = {
    file: `${OWN}/${FILE}`,
    run,
    listen,
    asked: ROUTER_GUIDE.asked,
    tlsRules: tlsRulesOf(cluster.spec),
  };
  const items = [annotationFile(FILE, ANNOTATION.router)];
  const tls = secretVolume("tls", names.tlsSecret(cluster.metadata.name), ["tls.crt", "tls.key", "ca.crt"]);
  return {
    name: NAME,
    image: images.router,
    command: ["sh", "-c", routerStart(place)],
    ...chosen(proxy),
    ports: [portOf("split", split)],
    probes: { readinessProbe: { tcpSocket: { port: split }, periodSeconds: 2 } },
    ending: {
      lifecycle: { preStop: { httpGet: { path: "/ended", port: guide } } },
      terminationMessagePolicy: "FallbackToLogsOnError",
    },
    volumes: [
      {
        volumes: [{ name: NAME, downwardAPI: { items } }, tls],
        mounts: [
          { name: NAME, mountPath: OWN, readOnly: true },
          { name: "tls", mountPath: ROUTER_PATHS.tls, readOnly: true },
          { name: "run", mountPath: PROXY_PATHS.run },
        ],
      },
    ],
  };
}
